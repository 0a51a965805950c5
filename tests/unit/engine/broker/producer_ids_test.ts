import assert from "node:assert/strict";
import { ProducerIds } from "../../../../src/engine/broker/producer_ids.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";

Deno.test("producer id allocation returns COORDINATOR_NOT_AVAILABLE when the controller answers STALE_BROKER_EPOCH", async () => {
  const channel = { send: () => Promise.resolve({ errorCode: ErrorCode.STALE_BROKER_EPOCH }) };
  const ids = new ProducerIds(channel as never, () => ({ id: 1, epoch: 1 }));
  assert.deepEqual(await ids.next(), { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE });
});
