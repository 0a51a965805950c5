/** Which acknowledgements a response of a share session waits for. */

import assert from "node:assert/strict";
import { NO_ERROR } from "../../../../src/engine/broker/shares/led_share.ts";
import type { AcknowledgeResult, ShareSession } from "../../../../src/engine/broker/shares/sessions.ts";
import { confirm, failure } from "../../../../src/engine/broker/shares/share_requests.ts";
import { ZERO_UUID } from "../../../../src/common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";

const resultOf = (index: number, error = NO_ERROR): AcknowledgeResult => ({
  topicId: ZERO_UUID,
  index,
  error,
});

function newSession() {
  const group = { hurried: 0, hurry: () => void group.hurried++ };
  return { postponed: [] as ShareSession["postponed"], group };
}

Deno.test("a share acknowledgement is answered before its state write completes only if the oldest pending write is under 10 ms old", async () => {
  const session = newSession();
  const write = Promise.withResolvers<AcknowledgeResult>();
  for (const nowMs of [0, 9]) {
    assert.deepEqual(await confirm(session, [write.promise], { mayPostpone: true, nowMs }), []);
  }
  const late = confirm(session, [], { mayPostpone: true, nowMs: 10 });
  write.resolve(resultOf(0));
  assert.deepEqual(await late, [resultOf(0)]);
  assert.deepEqual(session.postponed.map(({ sinceMs }) => sinceMs), [9]);
  assert.equal(session.group.hurried, 0);
});

Deno.test("an acknowledgement that may not be deferred forces the pending state write, and reports an earlier write's failure", async () => {
  const session = newSession();
  const write = Promise.withResolvers<AcknowledgeResult>();
  const refused = resultOf(1, failure(ErrorCode.INVALID_RECORD_STATE));
  const first = confirm(session, [write.promise, refused], { mayPostpone: true, nowMs: 0 });
  assert.deepEqual(await first, [refused]);

  const next = confirm(session, [Promise.resolve(resultOf(0))], { mayPostpone: false, nowMs: 0 });
  assert.equal(session.group.hurried, 1);
  const failed = resultOf(0, failure(ErrorCode.COORDINATOR_NOT_AVAILABLE));
  write.resolve(failed);
  assert.deepEqual(await next, [failed], "a later success of the partition does not hide the failure");
  assert.deepEqual(session.postponed, []);
});

Deno.test("after a failed share state write, the response's storedEpoch is the last session epoch before the failure", async () => {
  const session = newSession();
  const failed = resultOf(0, failure(ErrorCode.COORDINATOR_NOT_AVAILABLE));
  for (const [index, result] of [resultOf(0), resultOf(0), failed, resultOf(0)].entries()) {
    await confirm(session, [Promise.resolve(result)], { mayPostpone: true, nowMs: 0, epoch: index + 1 });
  }
  assert.deepEqual(await confirm(session, [], { mayPostpone: false, nowMs: 0 }), [{
    ...failed,
    storedEpoch: 2,
  }]);
});
