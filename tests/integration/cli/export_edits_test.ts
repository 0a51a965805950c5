/** A seeded property: an export with a random edit is stored with exactly that edit, or refused. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { Rest } from "../../harness/rest.ts";
import { sized, TEST_SEED } from "../../harness/sample.ts";

type Fields = Record<string, unknown>;
type Line = Fields & { offset: number; value?: unknown; valueText?: string; headers: Fields[] };

const shared = sharedBroker({ http: "127.0.0.1:0" });
const rest = () => new Rest(shared.broker.httpUrl);
const sluice = commands(shared).run;

const base64 = (text: string) => Buffer.from(text).toString("base64");
/** A short Avro string with the schema id 1. */
const avro = (text: string) => btoa(`\0\0\0\0\x01${String.fromCharCode(2 * text.length)}${text}`);

/** Null, empty, text, JSON, binary, a long, Avro that is valid UTF-8, and Avro that is not. */
const ORIGINALS = [
  null,
  "",
  base64("paid"),
  base64('{ "state": "paid" }'),
  "/wA=",
  "AAAAAAAAAAc=",
  avro("paid"),
  btoa(`\0\0\0\0\x01\x80\x01${"a".repeat(64)}`),
];

/** Filters as in `jq '.FIELD |= FILTER'`. */
const FILTERS: readonly ((old: unknown) => unknown)[] = [
  () => null,
  () => "open",
  () => 8,
  () => ({ state: "open" }),
  () => avro("open"),
  (old) => typeof old === "string" ? `eu-${old.slice(0, 50)}` : old,
  (old) => typeof old === "string" ? old.slice(0, 50).toUpperCase() : old,
];

const PLACES = ["key", "value", "header"] as const;
type Place = typeof PLACES[number];

interface Case {
  readonly line: Line;
  /** The bytes in each place, as base64; undefined if no bytes would be right. */
  readonly expected: Record<Place, unknown>;
  readonly mayBeRefused: boolean;
}

/** Exports all originals in each format of the command and of REST. */
async function exportsOf(topic: string): Promise<Line[]> {
  const lines: Line[] = [];
  for (const flags of ["", " --json-values", " --key-as long --value-as string"]) {
    const { stdout } = await sluice(`consume ${topic} --exit --format json${flags}`);
    lines.push(...stdout.trim().split("\n").map((line) => JSON.parse(line)));
  }
  for (const query of ["format=text", "format=json", "format=base64", "keyAs=long"]) {
    lines.push(...(await rest().done("GET", `/topics/${topic}/records?${query}`)).records);
  }
  return lines;
}

function unedited(line: Line): Case {
  const bytes = ORIGINALS[line.offset];
  // Only --json-values loses whitespace.
  const isEmbedded = line.value instanceof Object && line.valueText === undefined;
  const value = isEmbedded ? base64(JSON.stringify(line.value)) : bytes;
  return { line, expected: { key: bytes, value, header: bytes }, mayBeRefused: false };
}

/** The model: the bytes that a user means by setting `field` to `json`. */
function meaningOf(field: string, json: unknown): unknown {
  if (field.endsWith("Base64")) return Buffer.from(`${json}`, "base64").toString("base64");
  if (field.startsWith("decoded")) return typeof json === "string" ? avro(json) : undefined;
  return json === null ? null : base64(typeof json === "string" ? json : JSON.stringify(json));
}

function edited(original: Line, place: Place, fieldIndex: number, filter: typeof FILTERS[number]): Case {
  const line = structuredClone(original);
  const fields = place === "header" ? line.headers[0]! : line;
  const part = place === "key" ? "key" : "value";
  const names = [part === "key" ? "decodedKey" : "decodedValue", `${part}Base64`, part, `${part}Text`]
    .filter((name) => name in fields);
  const field = names[fieldIndex % names.length]!;
  const json = filter(fields[field]);
  // A stored text that is no string counts as removed.
  if (json === fields[field] || (field.endsWith("Text") && typeof json !== "string")) return unedited(line);
  fields[field] = json;
  const { expected } = unedited(original);
  // Without its base64, a record with a schema still has its decoded form.
  if (field.endsWith("Base64") && json === null) return { line, expected, mayBeRefused: true };
  const isEditable = field === names[0] && (!field.startsWith("decoded") || `${part}Schema` in line);
  return {
    line,
    expected: { ...expected, [place]: meaningOf(field, json) },
    mayBeRefused: !(isEditable && json === "open"),
  };
}

/** The line as earlier releases printed it: without checksums and placeholders. */
function withoutNewFields(line: Line): Line {
  const isNew = (name: string, value: unknown) =>
    name.endsWith("Checksum") || `${value}`.startsWith("<binary");
  return JSON.parse(JSON.stringify(line, (name, value) => isNew(name, value) ? undefined : value));
}

/** `jq '.headers |= from_entries'` */
function withHeaderObject(line: Line): Case {
  const [{ value = null, valueBase64 }] = line.headers as [Fields];
  const headers = { h: value } as never;
  return { ...unedited(line), line: { ...line, headers }, mayBeRefused: valueBase64 !== undefined };
}

Deno.test("importing an edited export stores exactly the edited data or refuses the record", async () => {
  await rest().done("POST", "/subjects/originals-value/versions", { schema: '"string"' });
  const records = ORIGINALS.map((bytes) => {
    const value = bytes === null ? { value: null } : { valueBase64: bytes };
    return { keyBase64: bytes, ...value, headers: [{ key: "h", ...value }] };
  });
  await rest().done("POST", "/topics/originals/produce", { records });
  const exported = await exportsOf("originals");
  const edit = fc.tuple(
    fc.constantFrom(...exported),
    fc.constantFrom(...PLACES),
    fc.nat(),
    fc.constantFrom(...FILTERS),
  );
  const edits = await fc.sample(fc.noBias(edit), {
    seed: TEST_SEED,
    numRuns: sized({ gate: 600, long: 6_000 }),
  });
  const cases = [
    ...[...exported, ...exported.map(withoutNewFields)].map(unedited),
    ...exported.map(withHeaderObject),
    ...edits.map((one) => edited(...one)),
  ];
  // The timestamp identifies the case of a stored record.
  const startMs = Date.now();
  const lines = cases.map(({ line }, index) => JSON.stringify({ ...line, timestamp: startMs + index }));
  await sluice("produce by-command --format json", lines.join("\n"));
  for (const text of lines) {
    const { status } = await rest().ask("POST", "/topics/by-rest/produce", { text });
    assert(status === 200 || status === 422, `${status} for ${text}`);
  }
  const bytesOf = (fields: Fields, part: string) => fields[`${part}Base64`] ?? meaningOf(part, fields[part]);
  for (const topic of ["by-command", "by-rest"]) {
    const { stdout } = await sluice(`consume ${topic} --exit --format json --no-decode`);
    const stored = new Map(
      stdout.trim().split("\n").map((text) => JSON.parse(text)).map((one) => [
        one.timestamp - startMs,
        { key: bytesOf(one, "key"), value: bytesOf(one, "value"), header: bytesOf(one.headers[0], "value") },
      ]),
    );
    for (const [index, { expected, mayBeRefused }] of cases.entries()) {
      const found = stored.get(index);
      if (found === undefined && mayBeRefused) continue;
      assert.deepEqual(found, expected, `${topic} has ${JSON.stringify(found)} for ${lines[index]}`);
    }
  }
});

Deno.test("JSON written into an exported record's value is encoded with its schema only if its other forms are removed", async () => {
  const schema = JSON.stringify({ type: "record", name: "Bill", fields: [{ name: "total", type: "int" }] });
  await rest().done("POST", "/subjects/bills-value/versions", { schema });
  // Only the first is valid UTF-8.
  await sluice("produce bills --schema bills-value", '{"total":1}\n{"total":1000}');
  const read = async () =>
    (await sluice("consume bills --exit --format json")).stdout.trim().split("\n").map((text) =>
      JSON.parse(text)
    );
  const value = { total: 9 };
  const edits = [
    [{ value, valueBase64: undefined, decodedValue: undefined }, value],
    [{ value: null, valueBase64: undefined, decodedValue: undefined }, null],
    [{ value }, "refused"],
    [{ value, valueBase64: undefined }, "refused"],
    [{ value, decodedValue: value }, "refused"],
    [{ value: null, valueBase64: undefined }, "refused"],
    [{ value, decodedValue: { total: 8 } }, "refused"],
    [{ value, valueBase64: "/wA=" }, "refused"],
    [{ value: "{broken" }, "refused"],
  ] as const;
  const expected = [];
  const exported = await read();
  for (const line of exported) {
    for (const [edit, result] of edits) {
      const text = JSON.stringify({ ...line, ...edit });
      await sluice("produce bills --format json", text);
      const { status } = await rest().ask("POST", "/topics/bills/produce", { text });
      assert.equal(status, result === "refused" ? 422 : 200, text);
      if (result !== "refused") expected.push(result, result);
    }
  }
  assert.deepEqual((await read()).slice(2).map((line) => line.decodedValue ?? line.value), expected);
});
