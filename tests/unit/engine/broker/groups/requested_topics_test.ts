/** The answers about one commit, of which the group gives some and the broker the others. */

import assert from "node:assert/strict";
import { merge } from "../../../../../src/engine/broker/groups/requested_topics.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";

const answered = (name: string, ...partitions: (readonly [index: number, errorCode: number])[]) => ({
  name,
  topicId: ZERO_UUID,
  partitions: partitions.map(([partitionIndex, errorCode]) => ({ partitionIndex, errorCode })),
});
const MISSING = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

Deno.test("per-partition results are merged by topic, in the order of the request", () => {
  const absent = Array.from({ length: 200_000 }, (_, index) => answered(`absent-${index}`, [0, MISSING]));
  assert.deepEqual(
    merge(
      [answered("one", [0, 0]), answered("two", [0, 0]), answered("one", [1, 0])],
      [
        answered("two", [7, MISSING]),
        ...absent,
        answered("one", [8, MISSING]),
        answered("one", [9, MISSING]),
      ],
    ),
    [
      answered("one", [0, 0], [8, MISSING], [9, MISSING]),
      answered("two", [0, 0], [7, MISSING]),
      answered("one", [1, 0]),
      ...absent,
    ],
  );
});
