/** The outcomes of records that are sent for a caller. */

import assert from "node:assert/strict";
import { problemOf } from "../../../../../src/tools/admin/problem.ts";
import { sendAtomically, sendRecords } from "../../../../../src/tools/admin/records/send.ts";
import { BrokerError } from "../../../../../src/client/errors.ts";
import type { RecordResult } from "../../../../../src/client/producer/options.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { APPLICATIONS_TOPIC } from "../../../../../src/common/protocol/records/stream_applications.ts";

const record = { key: null, value: null };
const failure = (code: number) => ({ error: new BrokerError("t-0", code) });
const stored = {};
const tooLarge = failure(ErrorCode.MESSAGE_TOO_LARGE);
const timedOut = failure(ErrorCode.REQUEST_TIMED_OUT);
const deniedLater = { ...failure(ErrorCode.TOPIC_AUTHORIZATION_FAILED), mayBeStored: true } as const;
const topicGone = new BrokerError("t", ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

/** Sends one record for each result. An error is that of a record which the producer does not accept. */
function sent(results: (Partial<RecordResult> | BrokerError)[], topic = "t") {
  const left = [...results];
  return sendRecords(
    {
      send(_topic, _record, callback) {
        const result = left.shift()!;
        if (result instanceof BrokerError) return Promise.reject(result);
        callback!({ partition: 0, offset: 0, logAppendTimeMs: -1, error: null, ...result });
        return undefined;
      },
    },
    topic,
    results.map(() => record),
  );
}

const statusOf = (sending: Promise<unknown>) => sending.then(() => 200, (error) => problemOf(error).status);

Deno.test("each record's status says whether it was stored, refused or has an unknown outcome", async () => {
  const results = await sent([stored, tooLarge, timedOut, deniedLater, topicGone]);
  assert.deepEqual(
    results.map(({ outcome, error }) => `${outcome} ${error && problemOf(error).status}`),
    ["done null", "refused 413", "unknown 504", "unknown 503", "refused 404"],
  );
});

Deno.test("a send whose records are all too large fails with 413, but with 504 if one record timed out and may be stored", async () => {
  assert.equal(await statusOf(sent([tooLarge, tooLarge])), 413);
  assert.equal(await statusOf(sent([tooLarge, timedOut])), 504);
});

Deno.test("producing to the internal applications topic gets 403, with or without a transaction", async () => {
  assert.equal(await statusOf(sent([stored], APPLICATIONS_TOPIC)), 403);
  const options = { transactionalId: "id", createsTopics: false, maxRequestBytes: 1 };
  assert.equal(
    await statusOf(sendAtomically(null as never, [{ topic: APPLICATIONS_TOPIC, record }], options)),
    403,
  );
});
