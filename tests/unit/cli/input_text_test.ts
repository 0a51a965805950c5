import assert from "node:assert/strict";
import { withoutMark } from "../../../src/cli/shared/records/lines.ts";

/** What comes through of bytes that arrive in these pieces. */
async function readAll(...pieces: number[][]): Promise<number[]> {
  const source = withoutMark({
    read(target) {
      const piece = pieces.shift() ?? [];
      assert.ok(piece.length <= target.length);
      target.set(piece);
      return Promise.resolve(piece.length);
    },
  });
  const target = new Uint8Array(16);
  const read: number[] = [];
  for (let count = await source.read(target); count > 0; count = await source.read(target)) {
    read.push(...target.subarray(0, count));
  }
  return read;
}

Deno.test("a leading UTF-8 byte-order mark is stripped from the input, and a later one is kept", async () => {
  assert.deepEqual(await readAll([0xef, 0xbb, 0xbf, 65, 10], [0xef, 0xbb, 0xbf]), [65, 10, 0xef, 0xbb, 0xbf]);
  assert.deepEqual(await readAll([0xef, 0xbb, 0xbf], [65]), [65]);
  assert.deepEqual(await readAll([0xef], [0xbb], [0xbf, 65]), [65]);
  assert.deepEqual(await readAll([0xef], [0xbb]), [0xef, 0xbb]);
  assert.deepEqual(await readAll([65, 66]), [65, 66]);
});

Deno.test("UTF-16 with a byte-order mark is converted to UTF-8, wherever chunks split its characters", async () => {
  const text = "a€\n\u{1f600}b\uFEFF";
  const little = [...text].flatMap((sign) => sign.split("")).flatMap((unit) => {
    const code = unit.charCodeAt(0);
    return [code & 255, code >> 8];
  });
  const big = little.map((_, at) => little[at ^ 1]!);
  const wanted = [...new TextEncoder().encode(text)];
  for (const [mark, bytes] of [[[0xff, 0xfe], little], [[0xfe, 0xff], big]] as const) {
    for (const size of [1, 3, 7]) {
      const pieces = Array.from(
        { length: Math.ceil(bytes.length / size) },
        (_, index) => bytes.slice(index * size, (index + 1) * size),
      );
      assert.deepEqual(await readAll([mark[0]], [mark[1]], ...pieces), wanted);
    }
  }
});

Deno.test("invalid UTF-16 is refused by name", async () => {
  for (const bytes of [[0x00, 0xd8, 65, 0], [65, 0, 66]]) {
    await assert.rejects(readAll([0xff, 0xfe], bytes), /not valid UTF-16/);
  }
});
