import assert from "node:assert/strict";
import { readState } from "../../../../../src/engine/broker/shares/led_share.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";

Deno.test("lost share state is not reinitialized while the log start offset is unknown: the read gets COORDINATOR_NOT_AVAILABLE", async () => {
  const starts: number[] = [];
  const ask = (_key: unknown, request: { type: string; startOffset: number }) => {
    if (request.type === "initialize") starts.push(request.startOffset);
    return { errorCode: starts.length === 0 ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE };
  };
  const shares = { states: { ask }, leaders: { isAssigned: () => true } };
  const partition = { reportedStartOffset: -1, log: { logEndOffset: 9, epochs: { entries: [] } } };
  const read = () =>
    readState(shares as never, { partition, closeIfDeposed: () => null, warn() {} } as never, 0);
  assert.equal((await read()).errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE);
  partition.reportedStartOffset = 3;
  assert.equal((await read()).errorCode, ErrorCode.NONE);
  assert.deepEqual(starts, [3]);
});
