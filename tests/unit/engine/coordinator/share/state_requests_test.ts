/** The checks of a request to the share coordinator. */

import assert from "node:assert/strict";
import {
  checkStateRequest,
  type StateRequest,
} from "../../../../../src/engine/coordinator/share/state_requests.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import type { TopicsImage } from "../../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";

Deno.test("reading or writing the share state of a deleted topic returns UNKNOWN_TOPIC_OR_PARTITION", () => {
  const key = { groupId: "g", topicId: ZERO_UUID, partition: 0 };
  const errorWith = (topics: [string, object][], type: string) =>
    checkStateRequest(
      { type, key } as StateRequest,
      undefined,
      { byId: new Map(topics) } as unknown as TopicsImage,
    )?.errorCode;
  for (const type of ["read", "write"]) {
    assert.equal(errorWith([], type), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    assert.equal(errorWith([[ZERO_UUID, { partitions: [{}] }]], type), ErrorCode.INVALID_REQUEST);
  }
});
