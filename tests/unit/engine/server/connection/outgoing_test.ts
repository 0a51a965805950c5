/** Responses whose records stay where they are until they are written. */

import assert from "node:assert/strict";
import { ByteWriter } from "../../../../../src/common/core/bytes/bytes.ts";
import type { DiskFile } from "../../../../../src/common/platform/disk.ts";
import type { Held } from "../../../../../src/common/platform/network/held_bytes.ts";
import type { Connection, FileRange } from "../../../../../src/common/platform/network/network.ts";
import {
  holdingFor,
  releaseHeld,
  writeParts,
} from "../../../../../src/engine/server/connection/response_queue.ts";

/** What was written, in order: texts, and files by their position. */
function recorder(options: { readonly sendsFiles: boolean; readonly failAt?: number }) {
  const written: string[] = [];
  const note = (text: string) => {
    if (written.length === options.failAt) return Promise.reject(new Error("gone"));
    written.push(text);
    return Promise.resolve();
  };
  const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  const writeFile = (before: Uint8Array, { position, byteLength }: FileRange, behind: Uint8Array) =>
    note(`${textOf(before)}<${position}+${byteLength}>${textOf(behind)}`);
  const write = (bytes: Uint8Array) => note(textOf(bytes));
  const stream = (options.sendsFiles ? { write, writeFile } : { write }) as unknown as Connection;
  return { written, stream };
}

function source(held: Omit<Held, "release">, released: string[]) {
  return {
    byteLength: held.byteLength,
    writeTo: () => {},
    hold: () => ({ ...held, release: () => released.push("x") }),
  };
}

const inMemory = (text: string) => ({ byteLength: text.length, bytes: new TextEncoder().encode(text) });
const inFile = (position: number, byteLength: number) => ({
  byteLength,
  range: { file: {} as DiskFile, position, byteLength, isIntact: () => true },
});

function writerWith(stream: Connection, released: string[]): ByteWriter {
  const writer = new ByteWriter();
  writer.holding = holdingFor(stream);
  writer.writeRawOrSource(source(inMemory("first"), released));
  writer.writeRaw(new TextEncoder().encode("(a)"));
  writer.writeRawOrSource(source(inMemory("second"), released));
  writer.writeRawOrSource(source(inFile(7, 100), released));
  writer.writeRaw(new TextEncoder().encode("(b)"));
  writer.writeRawOrSource(source(inFile(9, 50), released));
  writer.writeRaw(new TextEncoder().encode("(c)"));
  return writer;
}

Deno.test("referenced buffers and file ranges are written in order with the response bytes around them, and released once", async () => {
  const { stream, written } = recorder({ sendsFiles: true });
  const released: string[] = [];
  const writer = writerWith(stream, released);
  await writeParts(stream, writer, () => {});
  assert.deepEqual(written, ["first", "(a)", "second", "<7+100>", "(b)<9+50>(c)"]);
  assert.equal(released.length, 0);
  releaseHeld(writer);
  releaseHeld(writer);
  assert.equal(released.length, 4);
});

Deno.test("a failed write skips the remaining parts of a response, and all referenced buffers and files are released", async () => {
  const { stream, written } = recorder({ sendsFiles: true, failAt: 3 });
  const released: string[] = [];
  const writer = writerWith(stream, released);
  await assert.rejects(writeParts(stream, writer, () => {}), /gone/);
  releaseHeld(writer);
  assert.deepEqual(written, ["first", "(a)", "second"]);
  assert.equal(released.length, 4);
});

Deno.test("a response references file ranges only if the connection can send files", () => {
  assert.equal(holdingFor(recorder({ sendsFiles: true }).stream), "memory and files");
  assert.equal(holdingFor(recorder({ sendsFiles: false }).stream), "memory");
});

Deno.test("a connection that cannot send files gets a file range through one small buffer, unless the file changes", async () => {
  const content = Uint8Array.from({ length: 1_000_000 }, (_, index) => index % 251);
  const read = (target: Uint8Array, at: number) => {
    target.set(content.subarray(at, at + target.length));
    return Promise.resolve(target.length);
  };
  const pieces: Uint8Array[] = [];
  const stream = { write: (bytes: Uint8Array) => Promise.resolve(void pieces.push(bytes.slice())) };
  const send = (isIntact: () => boolean) => {
    const range = { file: { read }, position: 7, byteLength: 900_000, isIntact };
    return writeParts(
      stream as never,
      { written: Uint8Array.of(1, 2), held: [{ at: 1, bytes: { range } }] } as never,
      () => {},
    );
  };
  await send(() => true);
  assert.deepEqual(pieces.map(({ length }) => length), [1, 262_144, 262_144, 262_144, 113_568, 1]);
  assert.deepEqual(pieces.at(-2), content.slice(900_007 - 113_568, 900_007));
  await assert.rejects(send(() => pieces.length < 8), /truncated/);
});
