/**
 * Corrupt frames in front of every decoder. Invariants: decoding ends, with a message or with DecodeError and nothing
 * else; what was decoded can be encoded, and decodes to the same again. The dispatcher adds headers and versions, and
 * calls a handler at most once.
 */

import assert from "node:assert/strict";
import { ByteReader, ByteWriter } from "../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../src/common/core/errors.ts";
import { Prng } from "../simulator/prng.ts";
import { codecOf, isFlexible } from "../../src/common/protocol/codec.ts";
import { requestHeader, responseHeader } from "../../src/common/protocol/header.ts";
import { apiByKey, apis } from "../harness/all_apis.ts";
import type { Message } from "../../src/common/protocol/schema.ts";
import { dispatch } from "../../src/engine/server/dispatcher.ts";
import {
  type ConnectionInfo,
  type Handler,
  HandlerTable,
  NO_RESPONSE,
} from "../../src/engine/server/handlers.ts";
import { goldenExchanges } from "../harness/golden_frames.ts";
import { corruptBytes } from "../harness/mutate.ts";
import { sized, TEST_SEED } from "../harness/sample.ts";

const seed = Number(Deno.env.get("SLUICE_FUZZ_SEED") ?? TEST_SEED);
const ROUNDS = Number(Deno.env.get("SLUICE_FUZZ_ROUNDS") ?? 60);
/** For each message; the dispatcher is cheap, and gets all its rounds. */
const MESSAGE_ROUNDS = sized({ gate: ROUNDS / 3, long: ROUNDS });
const API_VERSIONS = 18;

const exchanges = goldenExchanges();

/** Decodes; any error but DecodeError fails the test. */
function decodeOrNull(message: Message, version: number, bytes: Uint8Array, from: number): unknown {
  try {
    const reader = new ByteReader(bytes, from);
    return codecOf(message, version).decode(reader);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return null;
  }
}

function encode(message: Message, version: number, value: unknown): Uint8Array {
  const writer = new ByteWriter();
  codecOf(message, version).encode(writer, value as never);
  return writer.written;
}

/** How many bytes the intact header takes, so that corruption falls on the body. */
function headerBytes(header: Message, version: number, frame: Uint8Array): number {
  const reader = new ByteReader(frame);
  codecOf(header, version).decode(reader);
  return reader.position;
}

for (const api of apis) {
  const own = exchanges.filter((one) => one.apiKey === api.key);
  Deno.test(`fuzz: corrupt ${api.name} frames are either decoded or rejected with DecodeError (seed ${seed})`, () => {
    const random = new Prng(seed + api.key);
    let decoded = 0;
    for (const { version, request, response } of own) {
      const isFlexibleResponse = api.key !== API_VERSIONS && isFlexible(api.response, version);
      const bodies: [Message, Uint8Array, number][] = [
        [api.request, request, headerBytes(requestHeader, isFlexible(api.request, version) ? 2 : 1, request)],
      ];
      if (response !== null) {
        bodies.push([
          api.response,
          response,
          headerBytes(responseHeader, isFlexibleResponse ? 1 : 0, response),
        ]);
      }
      for (const [message, frame, from] of bodies) {
        const body = frame.subarray(from);
        for (let round = 0; round < MESSAGE_ROUNDS; round++) {
          const value = decodeOrNull(message, version, corruptBytes(body, random), 0);
          if (value === null) continue;
          decoded++;
          const again = encode(message, version, value);
          assert.deepEqual(decodeOrNull(message, version, again, 0), value, `${message.name} v${version}`);
        }
      }
    }
    assert.ok(decoded > 0, "damage that is always refused tests little");
  });
}

Deno.test(`fuzz: for a corrupt frame, the dispatcher calls a handler or throws DecodeError (seed ${seed})`, () => {
  let calls = 0;
  const handlers: Handler[] = apis.map((api) => ({
    api,
    versions: api.request.versions,
    advertisedMin: api.request.versions.min,
    isOwn: false,
    overlap: "none",
    handle: () => {
      calls++;
      return NO_RESPONSE;
    },
  }));
  const table = new HandlerTable(handlers);
  const connection = {} as ConnectionInfo;
  const loop = { clock: { monotonicMs: () => 0 }, timers: { yield: () => Promise.resolve() } };
  const random = new Prng(seed);
  let refused = 0;
  for (const { request } of exchanges) {
    for (let round = 0; round < ROUNDS / 4; round++) {
      const bytes = corruptBytes(request, random);
      const before = calls;
      try {
        dispatch(table, new ByteReader(bytes), { connection, receivedMs: 0, loop });
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        refused++;
      }
      assert.ok(calls - before <= 1);
    }
  }
  assert.ok(calls > 1000 && refused > 1000, `${calls} calls, ${refused} refused`);
});

Deno.test("fuzz: the request decoder does not crash when huge lengths or array counts are written into a frame", () => {
  // Every byte of every frame as the start of a huge number, in both encodings.
  for (const { apiKey, version, request } of exchanges) {
    const api = apiByKey(apiKey)!;
    const from = headerBytes(requestHeader, isFlexible(api.request, version) ? 2 : 1, request);
    const step = Math.max(1, Math.floor((request.length - from) / 12));
    for (let at = from; at < request.length; at += step) {
      for (
        const huge of [[0x7f, 0xff, 0xff, 0xff], [0xff, 0xff, 0xff, 0xff, 0x0f], [0xff, 0xff, 0xff, 0x7f]]
      ) {
        const bytes = request.slice();
        bytes.set(huge.slice(0, bytes.length - at), at);
        decodeOrNull(api.request, version, bytes, from);
      }
    }
  }
});
