/** Which acknowledgements a response of a share session waits for. */

import assert from "node:assert/strict";
import { NO_ERROR } from "../../../src/broker/shares/led_share.ts";
import type { AcknowledgeResult, Acknowledging } from "../../../src/broker/shares/sessions.ts";
import { confirm, failure } from "../../../src/broker/shares/share_requests.ts";
import { ZERO_UUID } from "../../../src/core/bytes/uuid.ts";
import { ErrorCode } from "../../../src/protocol/error_codes.ts";

const resultOf = (index: number, error = NO_ERROR): AcknowledgeResult => ({
  topicId: ZERO_UUID,
  index,
  error,
});

Deno.test("a postponed acknowledgement holds up the next response, which reports its failure", async () => {
  const session = { postponed: [] as Acknowledging[] };
  const write = Promise.withResolvers<AcknowledgeResult>();
  const refused = resultOf(1, failure(ErrorCode.INVALID_RECORD_STATE));
  assert.deepEqual(await confirm(session, [write.promise, refused], { mayPostpone: true }), [refused]);

  const next = confirm(session, [Promise.resolve(resultOf(0))], { mayPostpone: false });
  const failed = resultOf(0, failure(ErrorCode.COORDINATOR_NOT_AVAILABLE));
  write.resolve(failed);
  assert.deepEqual(await next, [failed], "a later success of the partition does not hide the failure");
  assert.deepEqual(session.postponed, []);
});
