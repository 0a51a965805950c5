/**
 * Permission checks that only a particular state or request reaches, so that the enumerations of routes and APIs miss
 * them. `deno task mutate:permissions` lists the checks that need an entry.
 */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { emptyImage, lookupsOf } from "../../../src/common/metadata/image.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { Access } from "../../../src/engine/server/access/access.ts";
import { AuditLog } from "../../../src/engine/server/access/audit_log.ts";
import { eventually } from "../../harness/eventually.ts";
import { RecordingLogger } from "../../harness/node.ts";
import { EVERYTHING } from "../../harness/permissions/grants.ts";
import { httpCases } from "../../harness/permissions/http_cases.ts";
import { kafkaCases, STORAGE_CONFIGS, storageCases } from "../../harness/permissions/kafka_cases.ts";
import { probe } from "../../harness/permissions/probe.ts";
import { startSecuredNodes } from "../../harness/permissions/secured_nodes.ts";

const KINDS = [
  ["Kafka", kafkaCases, {}],
  ["HTTP", httpCases, {}],
  ["storage", storageCases, STORAGE_CONFIGS],
] as const;

for (const [protocol, casesOf, configs] of KINDS) {
  Deno.test(`each ${protocol} request with a conditional ACL check is refused or filtered when that permission is denied`, async (t) => {
    await using nodes = await startSecuredNodes(configs);
    for (const [name, { denied, send, ...sign }] of Object.entries(await casesOf(nodes))) {
      const expect = async (isAllowed: boolean) => {
        const text = await send();
        const looksAllowed = "shows" in sign ? text.includes(sign.shows) : !sign.refusal.test(text);
        assert.equal(looksAllowed, isAllowed, `${name} (allowed: ${isAllowed}): ${text}`);
      };
      await t.step(name, async () => {
        await nodes.setAcls(EVERYTHING);
        await eventually(() => expect(true));
        await nodes.setAcls(EVERYTHING, denied);
        await probe(() => expect(false));
      });
    }
  });
}

Deno.test("a node's commit is left out of the audit log only if the node may act for the cluster", async () => {
  const logger = new RecordingLogger();
  const config = BrokerConfig.of({
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:broker",
  });
  const access = new Access(config, { logger, clock: { monotonicMs: () => 0 } });
  const auditLog = new AuditLog(access, { logger, metadata: () => lookupsOf(emptyImage("")) });
  const audit = { isRoutineOfBrokers: true, resources: () => ["group g"] } as const;
  const { handle } = auditLog.watched({ api: offsetCommit, handle: () => ({}) } as never, audit);
  const isLogged = (name: string) => {
    const before = logger.lines.length;
    const connection = { isInternal: true, principal: { type: "User", name }, remote: { host: "127.0.0.1" } };
    const result = handle({ groupId: "g" }, { connection } as never);
    if (Symbol.iterator in (result as object)) Array.from(result as Iterable<unknown>);
    return logger.lines.length > before;
  };
  assert.equal(isLogged("broker"), false);
  await probe(() => Promise.resolve(assert.equal(isLogged("stranger"), true)));
});
