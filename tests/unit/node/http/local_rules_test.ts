/** A node that authorizes a request for a Kafka broker refuses the same users as Apache Kafka does. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { PatternType } from "../../../../src/common/security/acl/names.ts";
import { Access } from "../../../../src/engine/server/access/access.ts";
import { Permissions, ruleFor } from "../../../../src/node/http/local_authorization/local_rules.ts";
import { apiByKey } from "../../../harness/all_apis.ts";
import { DENIAL } from "../../../harness/permissions/apis.ts";
import { permissionsCases } from "../../../harness/permissions_cases.ts";
import {
  caseName,
  type PermissionsAnswers,
  permissionsConfigs,
  users,
} from "../../../harness/permissions_matrix.ts";
import golden from "../../../golden/rights.json" with { type: "json" };

function permissionsOf({ acls }: typeof users[number]): Permissions {
  const config = BrokerConfig.of({ "authorizer.class.name": permissionsConfigs["authorizer.class.name"]! });
  const access = new Access(config, { logger: silentLogger, clock: { monotonicMs: () => 0 } });
  access.useAcls(acls.map(({ resourcePatternType: patternType = PatternType.LITERAL, ...acl }) => ({
    principal: "User:a",
    host: "*",
    resourceName: "*",
    patternType,
    ...acl,
  })));
  const connection = { principal: { type: "User", name: "a" }, remote: { host: "127.0.0.1" } };
  return new Permissions(access, { connection }, () => undefined);
}

Deno.test("the HTTP API's local permission rules allow no request that Kafka denies", () => {
  const permissions = users.map(permissionsOf);
  const passed: string[] = [];
  let refusals = 0;
  for (const one of permissionsCases.filter(({ onController }) => !onController)) {
    const request = {
      groups: [],
      transactions: [],
      ...typeof one.body === "function" ? one.body("a") : one.body,
    };
    const rule = ruleFor(apiByKey(one.api)!, request);
    if (rule === undefined) continue;
    const answers = Object.entries(
      (golden as unknown as Record<string, PermissionsAnswers[]>)[caseName(one)]!.at(-1)!.answers,
    );
    for (const [index, { name }] of users.entries()) {
      const [answer] = answers.find(([, who]) => who.includes(name)) ??
        answers.find(([, who]) => who.includes("others"))!;
      if (!DENIAL.test(answer)) continue;
      refusals++;
      if (!rule.check?.(request, permissions[index]!)) passed.push(`${caseName(one)} as "${name}"`);
    }
  }
  assert.deepEqual(passed, []);
  assert(refusals > 1_000, `only ${refusals} refusals were compared`);
});
