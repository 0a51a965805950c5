/** What is logged about a connection that has failed. */

import assert from "node:assert/strict";
import { DecodeError } from "../../../../src/core/errors.ts";
import { type LogFields, silentLogger } from "../../../../src/core/logger.ts";
import { perSecond, WarningLimiter } from "../../../../src/core/warning_limiter.ts";
import { reportFailure } from "../../../../src/server/connection/connection_failure.ts";
import { ServerStats } from "../../../../src/server/stats.ts";

Deno.test("repeated invalid requests are all counted, but logged once for each host", () => {
  const clients: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, fields: LogFields = {}) => void clients.push(fields["client"]),
  };
  const parts = { logger, clock: { monotonicMs: () => 0 } };
  const tools = {
    logger,
    stats: new ServerStats(),
    refusals: new WarningLimiter(parts, perSecond(100)),
    repeatedRefusals: new WarningLimiter(parts),
  };
  for (const port of [1, 2, 3]) {
    for (const host of ["a", "b"]) {
      reportFailure(new DecodeError("the client uses HTTP"), {
        remote: { host, port },
        listener: "PLAINTEXT",
      }, tools);
    }
  }
  assert.deepEqual(clients, ["a:1", "b:1"]);
  assert.equal(tools.stats.protocolErrors, 6);
});
