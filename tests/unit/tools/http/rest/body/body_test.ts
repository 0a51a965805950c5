/** Bodies that are too long, too slow, or not whole. */

import assert from "node:assert/strict";
import * as zlib from "node:zlib";
import { HttpLoad } from "../../../../../../src/tools/http/load.ts";
import { BodyReader, contentTypeOf, parseJson } from "../../../../../../src/tools/http/rest/body/body.ts";
import { Problem } from "../../../../../../src/tools/admin/problem.ts";
import { denoPlatform } from "../../../../../../src/common/platform/adapters/deno/deno.ts";
import { compress } from "../../../../../../src/common/records/compression/codec.ts";
import type { Timer } from "../../../../../../src/common/platform/platform.ts";
import { ManualTime } from "../../../../../harness/log_world.ts";

const { clock, timers } = denoPlatform();

/** Room for so many bodies at a time. */
function loadOf(maxRequests = 100): HttpLoad {
  return new HttpLoad({ maxRequests, maxQueuedBytes: 100_000 }, clock);
}

function post(body: BodyInit, headers: Record<string, string> = {}): Request {
  return new Request("http://localhost/", { method: "POST", body, headers, duplex: "half" } as RequestInit);
}

/** A body without a length, which comes in these pieces. */
function streamOf(...pieces: Uint8Array[]): ReadableStream<Uint8Array> {
  return new ReadableStream({
    start(controller) {
      for (const piece of pieces) controller.enqueue(piece);
      controller.close();
    },
  });
}

function status(expected: number): (error: unknown) => boolean {
  return (error) => error instanceof Problem && error.status === expected;
}

Deno.test("a body is read unchanged, with and without a Content-Length", async () => {
  const bodies = new BodyReader({ clock, timers, load: loadOf() });
  assert.equal(await bodies.read(post("é{", { "content-length": "3" }), 10), "é{");
  const halves = [Uint8Array.of(0xc3), Uint8Array.of(0xa9, 0x7b)];
  assert.equal(await bodies.read(post(streamOf(...halves)), 10), "é{");
  bodies.close();
});

Deno.test("a body is decoded in its declared charset; an unknown charset gets 415 and invalid bytes get 400", async () => {
  const bodies = new BodyReader({ clock, timers, load: loadOf() });
  const read = (bytes: number[], charset: string) =>
    bodies.read(post(Uint8Array.from(bytes), { "content-type": `application/json; charset=${charset}` }), 10);
  // "Ã©" in one byte a letter is "é" in UTF-8: only the header tells.
  assert.equal(await read([0xc3, 0xa9], "ISO-8859-1"), "Ã©");
  assert.equal(await read([0xc3, 0xa9], '"utf-8"'), "é");
  assert.equal(await read([0xff, 0xfe, 0xe9, 0], "utf-16"), "é");
  await assert.rejects(read([0x41], "ebcdic"), status(415));
  await assert.rejects(read([0xe9], "utf-8"), status(400));
  bodies.close();
});

Deno.test("a compressed body is decompressed; exceeding the size limit gets 413, truncated data 400, an unknown encoding 415", async () => {
  const bodies = new BodyReader({ clock, timers, load: loadOf() });
  const text = "é".repeat(50_000);
  const plain = new TextEncoder().encode(text);
  const packed = {
    gzip: zlib.gzipSync(plain),
    "x-gzip": zlib.gzipSync(plain),
    Deflate: zlib.deflateSync(plain),
    br: zlib.brotliCompressSync(plain),
    zstd: compress("zstd", plain),
    identity: plain,
    "gzip, br": zlib.brotliCompressSync(zlib.gzipSync(plain)),
  };
  const read = (encoding: string, bytes: Uint8Array, maxBytes = 100_000) =>
    bodies.read(post(new Uint8Array(bytes), { "content-encoding": encoding }), maxBytes);
  for (const [encoding, bytes] of Object.entries(packed)) {
    assert.equal(await read(encoding, bytes), text, encoding);
    await assert.rejects(read(encoding, bytes, 99_999), status(413), encoding);
    // Deno takes the beginning of a brotli stream for all of it.
    if (!/identity|br/.test(encoding)) {
      await assert.rejects(read(encoding, bytes.subarray(0, 9)), status(400), encoding);
    }
  }
  await assert.rejects(read("deflate", zlib.deflateRawSync(plain)), status(400));
  for (const encoding of ["compress", "gzip, lz4", "gzip, gzip, gzip"]) {
    await assert.rejects(read(encoding, packed.gzip), status(415), encoding);
  }
  bodies.close();
});

Deno.test("a body over the size limit gets 413 without being read to its end", async () => {
  const bodies = new BodyReader({ clock, timers, load: loadOf() });
  await assert.rejects(bodies.read(post("x".repeat(11), { "content-length": "11" }), 10), status(413));
  let pulled = 0;
  const endless = new ReadableStream<Uint8Array>({
    pull(controller) {
      pulled++;
      controller.enqueue(new Uint8Array(4));
    },
  });
  await assert.rejects(bodies.read(post(endless), 10), status(413));
  assert.ok(pulled < 10);
  bodies.close();
});

Deno.test("a body whose stream fails midway gets 400", async () => {
  const bodies = new BodyReader({ clock, timers, load: loadOf() });
  const broken = new ReadableStream<Uint8Array>({
    start: (controller) => controller.error(new Error("reset")),
  });
  await assert.rejects(bodies.read(post(broken), 10), status(400));
  bodies.close();
});

Deno.test("a request whose body is still incomplete after 10 s gets 400, while a more recent upload is read normally", async () => {
  let nowMs = 0;
  const due: (() => void)[] = [];
  const after = (_: number, task: () => void): Timer => {
    due.push(task);
    return { cancel: () => {} };
  };
  const bodies = new BodyReader({
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    timers: { ...timers, after },
    load: loadOf(),
  });
  const slow = bodies.read(post(new ReadableStream({})), 10);
  nowMs = 5_000;
  let controller: ReadableStreamDefaultController<Uint8Array>;
  const later = bodies.read(post(new ReadableStream({ start: (own) => void (controller = own) })), 10);
  nowMs = 11_000;
  due.shift()!();
  await assert.rejects(slow, status(400));
  controller!.close();
  assert.equal(await later, "");
  nowMs = 30_000;
  due.shift()!();
  assert.equal(due.length, 0, "nobody waits, so nobody looks");
});

Deno.test("a request body with invalid UTF-8 gets 400, while UTF-16 with a byte order mark is decoded", async () => {
  const bodies = new BodyReader({ clock, timers, load: loadOf() });
  const wrong = Uint8Array.of(0x22, 0xff, 0x22);
  await assert.rejects(bodies.read(post(wrong, { "content-length": "3" }), 10), status(400));
  await assert.rejects(bodies.read(post(streamOf(wrong)), 10), status(400));
  assert.equal(await bodies.read(post("\uFFFD", { "content-length": "3" }), 10), "\uFFFD");
  const fromWindows = Uint8Array.of(0xff, 0xfe, 0x7b, 0, 0x7d, 0);
  assert.equal(await bodies.read(post(fromWindows), 10), "{}", "UTF-16, as Notepad saves it");
  bodies.close();
});

Deno.test("the media type of a Content-Type header is lowercased and stripped of parameters such as charset", () => {
  const typeOf = (type: string) => contentTypeOf(post("", { "content-type": type }));
  assert.equal(typeOf("application/json"), "application/json");
  assert.equal(typeOf("Application/JSON; charset=utf-8"), "application/json");
  assert.equal(contentTypeOf(new Request("http://localhost/")), "");
});

Deno.test("parsing a body that is not valid JSON fails with status 400", () => {
  assert.throws(() => parseJson("{"), status(400));
});

Deno.test("at the limit of pending bodies, a new request evicts the longest-stalled upload with 503", async () => {
  const time = { nowMs: 0 };
  const load = loadOf(2);
  const bodies = new BodyReader({
    clock: { monotonicMs: () => time.nowMs, wallMs: () => time.nowMs },
    timers: { ...timers, after: () => ({ cancel: () => {} }) },
    load,
  });
  const never = () => post(new ReadableStream({}));
  const first = bodies.read(never(), 10);
  void bodies.read(never(), 10);
  assert.equal(load.awaitedBodies.taken, 2);
  await assert.rejects(bodies.read(post("x"), 10), status(503), "nobody is slow yet");
  time.nowMs = 2_000;
  assert.equal(await bodies.read(post("x"), 10), "x");
  await assert.rejects(first, status(503));
  await Promise.resolve();
  assert.equal(load.awaitedBodies.taken, 1);
  bodies.close();
});

Deno.test("large incoming bodies share a memory budget, and small ones do not count against it", async () => {
  const load = loadOf();
  const bodies = new BodyReader({ clock, timers, load });
  const stuck = { "content-length": "100000" };
  const slow = new ReadableStream<Uint8Array>({});
  void bodies.read(post(slow, stuck), 200_000).catch(() => {});
  assert.equal(load.heldBytes, 100_000);
  await assert.rejects(
    bodies.read(post("x".repeat(70_000), { "content-length": "70000" }), 200_000),
    status(503),
  );
  await assert.rejects(
    bodies.read(post(streamOf(new Uint8Array(70_000))), 200_000),
    status(503),
  );
  assert.equal(await bodies.read(post("x"), 200_000), "x");
  assert.equal(load.heldBytes, 100_000);
  bodies.close();
});

Deno.test("a slow body has all the time it needs, unless it trickles or other requests lack its memory", async () => {
  for (
    const [pieceBytes, maxQueuedBytes, expected] of [
      [5000, 1e6, "read"],
      [10, 1e6, 400],
      [5000, 1e5, 400],
    ] as const
  ) {
    const time = new ManualTime();
    const load = new HttpLoad({ maxRequests: 10, maxQueuedBytes }, time.clock);
    const bodies = new BodyReader({ clock: time.clock, timers: time, load });
    let seconds = 0;
    const body = new ReadableStream({
      pull(controller) {
        time.advance(1000);
        controller.enqueue(new Uint8Array(pieceBytes).fill(0x61));
        if (++seconds === 60) controller.close();
      },
    });
    const request = post(body, { "content-length": `${60 * pieceBytes}` });
    assert.equal(await bodies.read(request, 1e6).then(() => "read", (error) => error.status), expected);
    bodies.close();
  }
});
