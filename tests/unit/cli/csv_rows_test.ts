/** CSV is split as the library csv-parse splits it, wherever a pipe cuts the input. */

import assert from "node:assert/strict";
import { CsvError, parse } from "csv-parse/sync";
import * as fc from "fast-check";
import { rowsOf } from "../../../src/cli/produce/csv_rows.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { messageOf } from "../../../src/common/core/errors.ts";

interface Outcome {
  readonly rows: string[][];
  readonly problem: string | null;
}

const PROBLEMS: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE: "a cell has a quote but does not begin with one",
  CSV_INVALID_CLOSING_QUOTE: "a cell continues after its closing quote",
  CSV_QUOTE_NOT_CLOSED: "a cell has no closing quote",
};

async function split(bytes: Uint8Array, delimiter: string, chunkBytes = bytes.length): Promise<Outcome> {
  let at = 0;
  const read = (target: Uint8Array) => {
    const chunk = bytes.subarray(at, at += chunkBytes);
    target.set(chunk);
    return Promise.resolve(chunk.length);
  };
  const rows: string[][] = [];
  try {
    for await (const some of rowsOf({ read }, { delimiter, maxBytes: 10_000 })) {
      rows.push(...some.map(({ cells }) => cells));
    }
    return { rows, problem: null };
  } catch (error) {
    return { rows, problem: messageOf(error).split(";")[0]! };
  }
}

function splitByLibrary(text: string, delimiter: string): Outcome {
  const rows: string[][] = [];
  try {
    parse(text, {
      delimiter,
      record_delimiter: ["\r\n", "\n", "\r"],
      relax_column_count: true,
      on_record: (cells) => void rows.push(cells),
    });
    return { rows, problem: null };
  } catch (error) {
    assert.ok(error instanceof CsvError);
    return { rows, problem: PROBLEMS[error.code]! };
  }
}

Deno.test("rows and quoting errors are those of csv-parse, for every delimiter and every size of chunks", async () => {
  const quoted = fc.array(fc.constantFrom(..."a,;§é\r\n", '""')).map((all) => `"${all.join("")}"`);
  const plain = fc.constantFrom("", "a", " b ", "é", "😀", "|", "¨", ";");
  const cell = fc.oneof(
    { weight: 20, arbitrary: fc.oneof(plain, quoted) },
    { weight: 1, arbitrary: fc.constant('"') },
  );
  const ending = fc.constantFrom("delimiter", "delimiter", "delimiter", "delimiter", "\n", "\r\n", "\r", "");
  const cells = fc.array(fc.tuple(cell, ending), { maxLength: 14 });
  const problems = new Set<string | null>();
  await fc.assert(
    fc.asyncProperty(
      cells,
      fc.constantFrom(",", ";", "§", "||"),
      fc.nat(20),
      async (all, delimiter, size) => {
        const text = all.map(([one, end]) => one + (end === "delimiter" ? delimiter : end)).join("");
        const expected = splitByLibrary(text, delimiter);
        problems.add(expected.problem);
        assert.deepEqual(await split(encodeUtf8(text), delimiter, size + 1), expected);
      },
    ),
    { seed: 1, numRuns: 3_000 },
  );
  assert.deepEqual(problems, new Set([null, ...Object.values(PROBLEMS)]));
});

Deno.test("a line of TSV with an irregular quote is split at every tab, and its neighbours keep their quoting", async () => {
  const text = '"a\tb"\tc\n5" pipe\t"say ""é"""\t"R \\"x\\""\t"\t""\n"d\ne"\tf\n"open\tg\nh\n';
  const rows = [
    ["a\tb", "c"],
    ['5" pipe', 'say "é"', 'R "x"', '"', ""],
    ["d\ne", "f"],
    ['"open', "g"],
    ["h"],
  ];
  for (const size of [1, 7, 100]) {
    assert.deepEqual(await split(encodeUtf8(text), "\t", size), { rows, problem: null });
  }
});

Deno.test("the rows before one that is not UTF-8 are delivered", async () => {
  assert.deepEqual(await split(Uint8Array.from([...encodeUtf8("é,b\n"), 0xe9, 0x0a, 0x63, 0x0a]), ","), {
    rows: [["é", "b"]],
    problem: "the input is neither UTF-8 nor UTF-16",
  });
});
