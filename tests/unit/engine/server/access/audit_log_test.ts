/** Who changed what is written down for requests that brokers answer themselves, too. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { type LogFields, silentLogger } from "../../../../../src/common/core/logger.ts";
import { emptyImage, lookupsOf } from "../../../../../src/common/metadata/image.ts";
import { APIS } from "../../../../../src/node/features.ts";
import { deleteRecords } from "../../../../../src/common/protocol/messages/21_delete_records.ts";
import { createDelegationToken } from "../../../../../src/common/protocol/messages/38_create_delegation_token.ts";
import { renewDelegationToken } from "../../../../../src/common/protocol/messages/39_renew_delegation_token.ts";
import { deleteGroups } from "../../../../../src/common/protocol/messages/42_delete_groups.ts";
import { offsetDelete } from "../../../../../src/common/protocol/messages/47_offset_delete.ts";
import { resetBroker } from "../../../../../src/common/protocol/own/test_controls.ts";
import type { Api } from "../../../../../src/common/protocol/schema.ts";
import { Access } from "../../../../../src/engine/server/access/access.ts";
import { AuditLog } from "../../../../../src/engine/server/access/audit_log.ts";
import type { Handler } from "../../../../../src/engine/server/handlers.ts";
import { answerOf } from "../../../../harness/handler.ts";

const clock = { monotonicMs: () => 0, wallMs: () => 0 };

Deno.test("the audit log has entries for requests that change records, groups, offsets or delegation tokens, without secrets", async () => {
  const lines: (readonly unknown[])[] = [];
  const logger = {
    ...silentLogger,
    info: (_: string, fields?: LogFields) =>
      void lines.push([fields?.["client"], fields?.["request"], fields?.["what"]]),
  };
  const audit = new AuditLog(new Access(BrokerConfig.of({}), { logger, clock }), {
    logger,
    metadata: () => lookupsOf(emptyImage("")),
  });
  const connection = { principal: { type: "User", name: "alice" }, remote: { host: "10.0.0.1", port: 1 } };
  const ask = async (api: Api, request: unknown, response: unknown) => {
    const entry = { api, handle: () => response } as unknown as Handler;
    await answerOf(audit.watched(entry, APIS.get(api).audit), request, { connection });
  };
  const partitions = [{ partitionIndex: 0, errorCode: 0 }, { partitionIndex: 1, errorCode: 3 }];
  await ask(deleteRecords, {}, { topics: [{ name: "t", partitions }] });
  await ask(deleteGroups, {}, { results: [{ groupId: "g", errorCode: 0 }, { groupId: "h", errorCode: 69 }] });
  await ask(offsetDelete, { groupId: "g" }, { errorCode: 0, topics: [{ name: "t", partitions }] });
  const token = { errorCode: 0, tokenId: "id", principalType: "User", principalName: "bob", hmac: "secret" };
  await ask(createDelegationToken, {}, token);
  await ask(renewDelegationToken, { hmac: "secret" }, { errorCode: 0 });
  await ask(renewDelegationToken, { hmac: "secret" }, { errorCode: 62 });
  // Each step of a reset returns only the lists of its scope.
  await ask(resetBroker, {}, { errorCode: 0, partitions: ["t-0"] });
  assert.deepEqual(lines, [
    ["User:alice", "DeleteRecords", "t-0"],
    ["User:alice", "DeleteGroups", "g"],
    ["User:alice", "OffsetDelete", "t-0 of g"],
    ["User:alice", "CreateDelegationToken", "id of User:bob"],
    ["User:alice", "RenewDelegationToken", "a token"],
    ["User:alice", "ResetBroker", "reset, partition t-0"],
  ]);
});
