/** The levels of a node's loggers (KIP-412): who may change them, and what is there when nobody can. */

import assert from "node:assert/strict";
import { type Logger, silentLogger } from "../../../../../src/common/core/logger.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { Access, Asker } from "../../../../../src/engine/server/access/access.ts";
import { loggerRows, loggersVerdict } from "../../../../../src/engine/server/shared_apis/loggers.ts";

const asker = {} as Asker;

function node(isAllowed: boolean, logger: Logger) {
  return { nodeId: 1, logger, access: { allows: () => isAllowed } as unknown as Access };
}

function change(value: string) {
  return { resourceType: 8, resourceName: "1", configs: [{ name: "root", configOperation: 0, value }] };
}

Deno.test("loggers: changing a log level without ALTER_CONFIGS gets CLUSTER_AUTHORIZATION_FAILED and leaves the level unchanged", () => {
  const logger: Logger = { ...silentLogger, threshold: { level: "info" } };
  const refused = loggersVerdict(node(false, logger), change("TRACE"), { asker, validateOnly: false });
  assert.equal(refused?.errorCode, ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  assert.equal(logger.threshold?.level, "info");
  const done = loggersVerdict(node(true, logger), change("TRACE"), { asker, validateOnly: false });
  assert.equal(done?.errorCode, ErrorCode.NONE);
  assert.equal(logger.threshold?.level, "trace");
});

Deno.test("loggers: a node without an adjustable log level lists no loggers, and a level change gets INVALID_CONFIG", () => {
  assert.deepEqual(loggerRows(silentLogger), []);
  const verdict = loggersVerdict(node(true, silentLogger), change("INFO"), { asker, validateOnly: false });
  assert.deepEqual(verdict, {
    errorCode: ErrorCode.INVALID_CONFIG,
    errorMessage: "Logger root does not exist!",
  });
});
