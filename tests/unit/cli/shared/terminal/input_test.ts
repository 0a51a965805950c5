import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import type { Disk, DiskFile, OpenOptions } from "../../../../../src/common/platform/disk.ts";
import { openSource, readImport } from "../../../../../src/cli/shared/terminal/input.ts";
import { FakeProcess, platformWith } from "../../fake_process.ts";

/** A context with one file, which may only be read. */
function withFile(text: string) {
  const bytes = encodeUtf8(text);
  const open = (_path: string, options?: OpenOptions) => {
    assert.equal(options?.readOnly, true, "permission denied");
    const read = (target: Uint8Array, position: number) => {
      const part = bytes.subarray(position, position + target.length);
      target.set(part);
      return Promise.resolve(part.length);
    };
    return { size: bytes.length, read, close() {} } as unknown as DiskFile;
  };
  const process = new FakeProcess({ args: [], input: "from standard input" });
  const platform = { ...platformWith(), disk: { open } as unknown as Disk };
  return { process, platform, command: "sluice test" };
}

const numbers = {
  what: "number",
  fields: "n",
  parse: ({ n }: Readonly<Record<string, unknown>>) => typeof n === "number" ? n : null,
};

Deno.test("a file opened as input reports the fraction read so far, and standard input reports no progress", async () => {
  const source = openSource("lines.txt", withFile("abcd"));
  assert.equal(await source.read(new Uint8Array(2)), 2);
  assert.equal(source.part(), 0.5);
  assert.equal(openSource("-", withFile("")).part(), null);
});

Deno.test("an import reads an object from each line of a file", async () => {
  assert.deepEqual(
    await readImport("numbers.jsonl", withFile('\ufeff{"n":1}\n\n{"n":2}\r\n{"n":3}'), numbers),
    [1, 2, 3],
  );
});

Deno.test("an import fails on an invalid line with its line number and the expected format", async () => {
  const cases = [
    ['{"n":1}\n{"n":"1"}', /^UsageError: line 2 is invalid; expected a JSON object with the fields n$/],
    ["{", /^UsageError: line 1: it is not JSON/],
    ['{"n":1}\r{"n":2}\r', /^UsageError: line 1: this file has CR line endings/],
    ["\n \n", /there is no number in the input/],
  ] as const;
  for (const [text, problem] of cases) {
    await assert.rejects(readImport("f", withFile(text), numbers), problem);
  }
});
