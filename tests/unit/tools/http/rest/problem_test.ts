/** Which status an error means, and what the answer says (RFC 9457). */

import assert from "node:assert/strict";
import { BrokerError, UnreachableError } from "../../../../../src/client/errors.ts";
import { Problem, problemOf, statusOfCode } from "../../../../../src/tools/admin/problem.ts";
import { problemResponse } from "../../../../../src/tools/http/problem_response.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";

Deno.test("Kafka error codes map to HTTP statuses, such as UNKNOWN_TOPIC_OR_PARTITION to 404 and TOPIC_ALREADY_EXISTS to 409", () => {
  const wanted = {
    UNKNOWN_TOPIC_OR_PARTITION: 404,
    GROUP_ID_NOT_FOUND: 404,
    TOPIC_ALREADY_EXISTS: 409,
    NON_EMPTY_GROUP: 409,
    MESSAGE_TOO_LARGE: 413,
    INVALID_CONFIG: 422,
    OFFSET_OUT_OF_RANGE: 422,
    THROTTLING_QUOTA_EXCEEDED: 429,
    NOT_ENOUGH_REPLICAS: 503,
    LEADER_NOT_AVAILABLE: 503,
    REQUEST_TIMED_OUT: 504,
    UNKNOWN_SERVER_ERROR: 500,
  } as const;
  for (const [name, status] of Object.entries(wanted)) {
    assert.equal(statusOfCode(ErrorCode[name as keyof typeof wanted]), status, name);
  }
});

Deno.test("a broker error becomes an application/problem+json response with the Kafka error name", async () => {
  const error = new BrokerError(`topic "t"`, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "there is no such topic");
  const response = problemResponse(problemOf(error), "/topics/t");
  assert.equal(response.headers.get("content-type"), "application/problem+json");
  assert.deepEqual(await response.json(), {
    type: "urn:kafka:error:UNKNOWN_TOPIC_OR_PARTITION",
    title: "Not found",
    status: 404,
    detail: `topic "t": there is no such topic (UNKNOWN_TOPIC_OR_PARTITION)`,
    instance: "/topics/t",
    error: "UNKNOWN_TOPIC_OR_PARTITION",
    errorCode: 3,
    retriable: true,
  });
});

Deno.test("an unreachable broker or a 429 gives a response with Retry-After, and a network timeout maps to 504", () => {
  for (const error of [new UnreachableError("gone"), new Problem(429, "too many")]) {
    assert.equal(problemResponse(problemOf(error), "/").headers.get("retry-after"), "1");
  }
  assert.equal(problemOf(new NetworkError("timeout", "late")).status, 504);
});

Deno.test("the details of an internal error are not sent to clients", () => {
  const problem = problemOf(new TypeError("secret of /etc"));
  assert.equal(problem.status, 500);
  assert.ok(!problem.message.includes("secret"));
});
