/** What a decoded request may hold: no string that Kafka could not have, and no bytes that change behind its back. */

import assert from "node:assert/strict";
import { ByteReader, ByteWriter, MAX_STRING_BYTES } from "../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { codecOf, isFlexible } from "../../../../src/common/protocol/codec.ts";
import { requestHeader } from "../../../../src/common/protocol/header.ts";
import { produce } from "../../../../src/common/protocol/messages/00_produce.ts";
import { heartbeat } from "../../../../src/common/protocol/messages/12_heartbeat.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { apiByKey } from "../../../harness/all_apis.ts";
import {
  type ConnectionInfo,
  handler,
  HandlerTable,
  NO_RESPONSE,
} from "../../../../src/engine/server/handlers.ts";
import { dispatch } from "../../../../src/engine/server/dispatcher.ts";
import { goldenExchanges } from "../../../harness/golden_frames.ts";
import { encodeRequest } from "../../../harness/wire.ts";

const loop = { clock: { monotonicMs: () => 0 }, timers: { yield: () => Promise.resolve() } };

/** The group id that a handler is given, of a request in which it is `groupId`. */
function heard(groupId: string, version: number, change = (_frame: Uint8Array) => {}): string {
  let given = "";
  const apis = new HandlerTable([handler(heartbeat, (request) => {
    given = request.groupId;
    return NO_RESPONSE;
  })]);
  const frame = encodeRequest(heartbeat, version, { groupId, generationId: 1, memberId: "m" });
  change(frame);
  dispatch(apis, new ByteReader(frame), { connection: {} as ConnectionInfo, receivedMs: 0, loop });
  return given;
}

Deno.test("requests: strings are limited to Kafka's maximum length, even where the encoding allows more", () => {
  const longest = "x".repeat(MAX_STRING_BYTES);
  for (const version of [0, heartbeat.request.versions.max]) assert.equal(heard(longest, version), longest);
  const tooLong = { name: "DecodeError", message: /exceeds 32767 bytes/ };
  for (const text of [`${longest}x`, "x".repeat(1_000_000), "\u00e9".repeat(MAX_STRING_BYTES / 2 + 1)]) {
    assert.throws(() => heard(text, heartbeat.request.versions.max), tooLong);
  }
});

Deno.test("requests: an invalid UTF-8 string that would be too long when re-encoded is refused", () => {
  const toNoUtf8 = (frame: Uint8Array) => frame.forEach((byte, at) => frame[at] = byte === 120 ? 0xff : byte);
  for (const version of [0, heartbeat.request.versions.max]) {
    assert.equal(heard("x".repeat(10_000), version, toNoUtf8), "\uFFFD".repeat(10_000));
    assert.throws(() => heard("x".repeat(MAX_STRING_BYTES), version, toNoUtf8), DecodeError);
  }
});

Deno.test("requests: reusing the receive buffer changes no decoded field except the records of Produce", () => {
  let withBytes = 0;
  for (const { apiKey, version, request } of goldenExchanges()) {
    if (apiKey === produce.key) continue;
    const message = apiByKey(apiKey)!.request;
    const frame = request.slice();
    const reader = new ByteReader(frame);
    codecOf(requestHeader, isFlexible(message, version) ? 2 : 1).decode(reader);
    const body = codecOf(message, version).decode(reader);
    const before = structuredClone(body);
    frame.fill(0xdb);
    assert.deepEqual(body, before, message.name);
    withBytes +=
      JSON.stringify(body, (_, value) => value instanceof Uint8Array ? "BYTES" : value).includes("BYTES")
        ? 1
        : 0;
  }
  assert.ok(withBytes > 20, `${withBytes} requests with bytes`);
});

Deno.test("responses: an oversized error message is truncated in both non-flexible and flexible versions", () => {
  const errorMessage = `Topic ${"\u20ac".repeat(20_000)} is not valid`;
  for (const version of [2, createTopics.response.versions.max]) {
    const writer = new ByteWriter();
    codecOf(createTopics.response, version).encode(writer, {
      topics: [{ name: "t", errorCode: 17, errorMessage }],
    });
    const [topic] = codecOf(createTopics.response, version).decode(new ByteReader(writer.written)).topics;
    assert.ok(errorMessage.startsWith(topic!.errorMessage!) && topic!.errorMessage!.length > 10_000);
  }
});
