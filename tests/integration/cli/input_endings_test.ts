/** A seeded property of `sluice produce`: every complete input record is stored or reported, however the input ends. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { main } from "../../../src/cli/main.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { testPlatform } from "../../harness/platform.ts";
import { sized, TEST_SEED } from "../../harness/sample.ts";
import { patient } from "../../harness/sluice_command.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const shared = sharedBroker();
const wordsOf = (line: string) => [...line.split(" "), "-b", bootstrapOf(shared.address)];

interface Format {
  readonly flags: string;
  readonly head?: string;
  /** The values of the records in `head`. */
  readonly first?: readonly string[];
  /** The input for a text, without its line break, and the value that it stands for. */
  record(text: string): readonly [input: string, value: string];
  /** Input that is complete, but is not sent. */
  readonly invalid?: string;
}

const oneLine = (text: string) => text.replace(/[\r\n]/g, "");
const cell = (text: string) => /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
const csvRow = (text: string) => [`1,${cell(text)}`, JSON.stringify({ id: "1", text })] as const;

/** The header and the rows that are checked before any is sent. */
const CSV = {
  flags: "-o csv",
  head: `id,text\n${"1,a\n".repeat(19)}`,
  first: Array<string>(19).fill(csvRow("a")[1]),
  record: csvRow,
};

const FORMATS: Readonly<Record<string, Format>> = {
  lines: { flags: "-o line", record: (text) => [`.${oneLine(text)}`, `.${oneLine(text)}`] },
  keyed: { flags: "-k:", record: (text) => [`k:${oneLine(text)}`, oneLine(text)], invalid: "no key" },
  json: { flags: "-o json", record: (value) => [JSON.stringify({ value }), value], invalid: '{"value":' },
  objects: {
    flags: "-o json",
    record: (text) => [JSON.stringify({ value: { text } }, null, 1), JSON.stringify({ text })],
    invalid: '{\n"vaule": 1}',
  },
  csv: { ...CSV, invalid: "1,2,3" },
  sparse: { ...CSV, invalid: "," },
};

const scenario = fc.record({
  // Null stands for an invalid record.
  texts: fc.array(
    fc.option(fc.string({ unit: fc.constantFrom(...'a ,;:"\\{}[]\r\n\té') }), { freq: 4 }),
    { minLength: 1, maxLength: 6 },
  ),
  lineBreak: fc.constantFrom("\n", "\r\n"),
  chunkLength: fc.constantFrom(1, 3, 1_000),
});

/** Runs `produce`. Unless the input is closed, sends SIGINT as soon as the command asks for more input. */
async function produce(
  line: string,
  chunks: readonly string[],
  { isClosed }: { readonly isClosed: boolean },
) {
  async function* input(): AsyncGenerator<string, void> {
    yield* chunks;
    if (isClosed) return;
    process.signal("SIGINT");
    await new Promise(() => {});
  }
  const process = new FakeProcess({ args: patient(wordsOf(line), {}), input: input() });
  return { code: await main(process, () => Promise.resolve(testPlatform())), stderr: process.stderr.text };
}

async function valuesOf(topic: string): Promise<string[]> {
  const { stdout } = await runCommand(wordsOf(`consume ${topic} --exit --format %v\\0`));
  return stdout.split("\0").slice(0, -1);
}

for (const [name, { flags, head = "", first = [], record, invalid }] of Object.entries(FORMATS)) {
  Deno.test(`${name}: produce stores or reports as invalid each complete input record, on end of input and on an interrupt`, async () => {
    const scenarios = await fc.sample(scenario, { seed: TEST_SEED, numRuns: sized({ gate: 5, long: 100 }) });
    for (const [index, { texts, lineBreak, chunkLength }] of scenarios.entries()) {
      const records = texts.map((text) => text === null && invalid ? [invalid] as const : record(text ?? ""));
      const expected = records.flatMap(([, value]) => value ?? []);
      for (const ending of ["closed", "unterminated", "interrupted"]) {
        const topic = `${name}-${index}-${ending}`;
        const text = head + records.map(([input]) => input).join(lineBreak) +
          (ending === "unterminated" ? "" : lineBreak);
        const chunks = text.match(new RegExp(`.{1,${chunkLength}}`, "gs"))!;
        const { stderr } = await produce(`produce ${topic} ${flags}`, chunks, {
          isClosed: ending !== "interrupted",
        });
        const context = `${ending} ${JSON.stringify(text)}: ${stderr}`;
        assert.deepEqual(await valuesOf(topic), [...first, ...expected], context);
        const reported = Number(
          /(\d+) (of \d+ records were not|rows? with only empty)/.exec(stderr)?.[1] ?? 0,
        );
        assert.equal(reported, records.length - expected.length, context);
      }
    }
  });
}

Deno.test("a piped CSV file with a title or an unclear delimiter stores nothing, however it is split", async () => {
  const table = `id,name,amount\n${"1,ann,5\n".repeat(30)}`;
  const cases = [
    [`Report,Orders\n${table}`, /row 2: .* 2 columns, .* has 3; if the first line is a title/],
    [`,Orders,\n,March,\n${table}`, /row 3: .* if the first line is a title/],
    [`Orders\r\nMarch\r\n\r\n${table}`, /row 4: .* if the first line is a title/],
    [`Orders\n${table.replaceAll(",", ";")}`, /row 2: the delimiter is unclear: .* has ";"/],
    [table.replaceAll(",", "|"), /row 1: the delimiter is unclear: .* has "\|"; pass --delimiter/],
    [`"a\nb",c;d\n1,2\n`, /row 1: the delimiter is ambiguous/],
  ] as const;
  for (const [text, reason] of cases) {
    for (const chunks of [[text], text.split(/(?<=\n)/), [...text]]) {
      const { code, stderr } = await produce("produce titled -o csv", chunks, { isClosed: true });
      assert.match(stderr, reason);
      assert.deepEqual([code, await valuesOf("titled")], [1, []]);
    }
  }
});

Deno.test("the rows of a CSV pipe are stored as they arrive", async () => {
  await runCommand(wordsOf("topic create live"));
  const { code, stderr } = await produce("produce live -o csv", ["id,item\n1,tea\n", "2,milk\n"], {
    isClosed: false,
  });
  assert.doesNotMatch(stderr, /not sent/);
  assert.deepEqual(
    [code, await valuesOf("live")],
    [130, [
      '{"id":"1","item":"tea"}',
      '{"id":"2","item":"milk"}',
    ]],
  );
});

Deno.test("an interrupt reports the first rows of a CSV pipe with one column, which wait for their check", async () => {
  const { code, stderr } = await produce("produce held -o csv", ["n\n1\n"], { isClosed: false });
  assert.match(stderr, /row 1 and all later ones were not sent/);
  assert.deepEqual([code, await valuesOf("held")], [130, []]);
});

Deno.test("produce interrupted by SIGINT exits with 130 and reports the first input row that was not sent", async () => {
  await runCommand(wordsOf("topic create paced"));
  const process = new FakeProcess({
    args: patient(wordsOf("produce paced -o csv --rate 0.2"), {}),
    input: "n\n1\n2\n3\n",
  });
  const ended = main(process, () => Promise.resolve(testPlatform()));
  await until(async () => (await valuesOf("paced")).length > 0, "the first row");
  process.signal("SIGINT");
  assert.equal(await ended, 130);
  const firstUnsent = (await valuesOf("paced")).length + 2;
  assert.match(process.stderr.text, new RegExp(`row ${firstUnsent} and all later ones were not sent`));
});

Deno.test("with --acks 0, records are reported as sent and not as stored", async () => {
  const { stderr } = await runCommand(wordsOf("produce unconfirmed --value milk --acks 0"), {
    isTerminal: true,
  });
  assert.match(stderr, /1 record sent\n/);
  assert.doesNotMatch(stderr, /stored/);
});
