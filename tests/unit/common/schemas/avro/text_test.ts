/** What is stored and answered of an Avro schema, and what is refused, as Avro's Java library does it. */

import assert from "node:assert/strict";
import { parseAvro } from "../../../../../src/common/schemas/avro/avro.ts";
import { SchemaError } from "../../../../../src/common/schemas/schema.ts";

const NONE = new Map<string, string>();
const canonical = (text: string) => parseAvro(text, NONE).canonical;
const field = (attributes: string) => `{"type":"record","name":"R","fields":[{"name":"a",${attributes}}]}`;

Deno.test("the canonical text of an Avro schema matches the output of Avro's Java library", () => {
  for (
    const [sent, stored] of [
      [`{ "type" : "string" }`, `"string"`],
      [`{"type":"string","avro.java.string":"String"}`, `{"type":"string","avro.java.string":"String"}`],
      [`["null", {"type":"int"}]`, `["null","int"]`],
      [
        `{"aliases":["Old","x.Old"],"z":1,"fields":[{"type":"int","custom":[1,2.50],"name":"a","default":1,` +
        `"order":"descending","doc":"d","aliases":["b"]},{"name":"self","type":["null","com.R"],"default":null}],` +
        `"doc":"hi","name":"com.R","type":"record"}`,
        `{"type":"record","name":"R","namespace":"com","doc":"hi","fields":[{"name":"a","type":"int","doc":"d",` +
        `"default":1,"order":"descending","aliases":["b"],"custom":[1,2.5]},{"name":"self","type":["null","R"],` +
        `"default":null}],"z":1,"aliases":["Old","x.Old"]}`,
      ],
      [
        `{"type":"record","name":"R","namespace":"com","fields":[{"name":"e","type":{"type":"enum","name":"E",` +
        `"symbols":["A"],"default":"A","doc":"x","p":1}},{"name":"f","type":{"type":"fixed","name":"org.F","size":4}},` +
        `{"name":"g","type":{"type":"record","name":"In","namespace":"other","fields":[{"name":"x","type":"com.E"}]}},` +
        `{"name":"h","type":"com.E"}]}`,
        `{"type":"record","name":"R","namespace":"com","fields":[{"name":"e","type":{"type":"enum","name":"E",` +
        `"doc":"x","symbols":["A"],"default":"A","p":1}},{"name":"f","type":{"type":"fixed","name":"F",` +
        `"namespace":"org","size":4}},{"name":"g","type":{"type":"record","name":"In","namespace":"other",` +
        `"fields":[{"name":"x","type":"com.E"}]}},{"name":"h","type":"E"}]}`,
      ],
      [
        `{"type":"record","name":"x.string","fields":[]}`,
        `{"type":"record","name":"string","namespace":"x","fields":[]}`,
      ],
      [field(`"type":"double","default":1e-10`), field(`"type":"double","default":1.0E-10`)],
      [field(`"type":"double","default":123456789.0`), field(`"type":"double","default":1.23456789E8`)],
      [field(`"type":"float","default":1`), field(`"type":"float","default":1`)],
      [field(`"type":"long","default":9007199254740993`), field(`"type":"long","default":9007199254740993`)],
      [field(`"type":["null","int"],"default":1`), field(`"type":["null","int"],"default":1`)],
      [`/* a "comment" */ {"type":"int","url":"http://x"} // end`, `{"type":"int","url":"http://x"}`],
    ] as const
  ) {
    assert.equal(canonical(sent), stored);
    assert.equal(canonical(stored), stored, "it stays the same when it is read again");
  }
});

Deno.test("an Avro type defined in a referenced schema resolves by name, and fails with 'Undefined schema' without the reference", () => {
  const address =
    `{"type":"record","name":"Address","namespace":"o","fields":[{"name":"city","type":"string"}]}`;
  const references = new Map([["address", address]]);
  const sent = `{"type":"record","name":"o.User","fields":[{"name":"home","type":"Address"}]}`;
  const schema = parseAvro(sent, references);
  const stored =
    `{"type":"record","name":"User","namespace":"o","fields":[{"name":"home","type":"Address"}]}`;
  assert.equal(schema.canonical, stored);
  assert.equal(schema.normalized, stored);
  assert.equal(schema.recordName, "o.User");
  assert.equal(parseAvro(`["null","o.Address"]`, references).recordName, null);
  assert.throws(() => parseAvro(sent, NONE), { name: "SchemaError", message: "Undefined schema: o.Address" });
  const repeated = parseAvro(
    `["o.Address",{"type":"record","name":"Q","fields":[{"name":"a","type":${address}}]}]`,
    references,
  );
  assert.match(repeated.canonical, /"type":"o.Address"/);
  assert.throws(() => parseAvro(address.replace("city", "town"), references), /Can't redefine: o.Address/);
});

Deno.test("Avro schemas that differ only in the order of attributes and aliases have the same normalized text", () => {
  const normalized = (text: string) => parseAvro(text, NONE).normalized;
  const first =
    `{"type":"record","name":"R","doc":"","b":1,"a":{"y":1,"x":2},"aliases":["Q","P"],"fields":[` +
    `{"name":"m","type":{"type":"map","values":"int"},"default":{"b":1,"a":2}}]}`;
  const second = `{"aliases":["P","Q"],"a":{"x":2,"y":1},"b":1,"type":"record","name":"R","fields":[` +
    `{"name":"m","default":{"a":2,"b":1},"type":{"values":{"type":"int"},"type":"map"}}]}`;
  assert.equal(normalized(first), normalized(second));
  assert.notEqual(canonical(first), canonical(second));
  assert.notEqual(normalized(first), normalized(first.replace(`"b":1,`, `"b":2,`)));
});

Deno.test("normalization writes a numeric default in its field's type, such as 0.0 for a double, as Confluent's registry does", () => {
  const point =
    `{"type":"record","name":"P","fields":[{"name":"x","type":"double"},{"name":"n","type":"int"}]}`;
  for (
    const [type, sent, stored] of [
      [`"double"`, "0", "0.0"],
      [`"double"`, "123456789012", "1.23456789012E11"],
      [`"double"`, `"NaN"`, `"NaN"`],
      [`"float"`, "1.23456789", "1.2345679"],
      [`"float"`, "1e39", "1.0E39"],
      [`"long"`, "9007199254740993", "9007199254740993"],
      [`["double","null"]`, "5", "5.0"],
      [`["int","double"]`, "5", "5"],
      [`["null","double"]`, "null", "null"],
      [`{"type":"array","items":"double"}`, "[1,2.5]", "[1.0,2.5]"],
      [`{"type":"map","values":"float"}`, `{"b":1,"a":0.1}`, `{"a":0.1,"b":1.0}`],
      [point, `{"x":3,"n":3}`, `{"n":3,"x":3.0}`],
    ] as const
  ) {
    const schema = parseAvro(field(`"type":${type},"default":${sent}`), NONE);
    assert.equal(schema.normalized, field(`"type":${type},"default":${stored}`));
  }
});

Deno.test("an Avro schema with an invalid namespace or default value still parses, and the invalid default is reported", () => {
  const text = `{"type":"record","name":"R","namespace":"a-b..c","fields":[]}`;
  assert.deepEqual([parseAvro(text, NONE).recordName, parseAvro(text, NONE).flaw], ["a-b..c.R", null]);
  for (
    const [text, flaw] of [
      [field(`"type":"int","default":"x"`), /^Invalid default for field a: "x" not a "int"$/],
      [field(`"type":"int","default":1.0`), /Invalid default/],
      [field(`"type":"int","default":2147483648`), /Invalid default/],
      [field(`"type":"long","default":9223372036854775808`), /Invalid default/],
      [field(`"type":["int","string"],"default":true`), /Invalid default/],
    ] as const
  ) assert.match(parseAvro(text, NONE).flaw!, flaw);
});

Deno.test("an invalid default nested 200 deep in a union of recursive records is reported without exponential work", () => {
  const value = `{"a":`.repeat(200) + "5" + "}".repeat(200);
  const second = `{"type":"record","name":"S","fields":[{"name":"a","type":["null","R","S"]}]}`;
  const first = `{"type":"record","name":"R","fields":[{"name":"a","type":["null","R",${second}]}]}`;
  const { flaw } = parseAvro(
    field(`"type":${first}},{"name":"b","type":["R","S"],"default":${value}`).replace('"R"', '"T"'),
    NONE,
  );
  assert.match(flaw!, /^Invalid default for field b/);
});

Deno.test("parsing a malformed Avro schema throws an error that states the cause", () => {
  for (
    const [text, reason] of [
      ["{", /not JSON/],
      ["", /not JSON/],
      ["1", /Invalid schema 1;/],
      [`{"name":"x"}`, /^No type: {"name":"x"}$/],
      [`"Foo"`, /^Undefined schema: Foo$/],
      [`["int","int"]`, /Duplicate in union: int/],
      [`["int",["null"]]`, /Nested union/],
      [`{"type":"record","name":"R"}`, /Record has no fields/],
      [`{"type":"record","fields":[]}`, /No name/],
      [`{"type":"record","name":"a-b","fields":[]}`, /Illegal character in: a-b/],
      [`{"type":"record","name":"a.","fields":[]}`, /Empty name/],
      [`{"type":"record","name":"int","fields":[]}`, /named after primitives: int/],
      [field(`"type":{"type":"record","name":"R","fields":[]}`), /Can't redefine: R/],
      [field(`"type":"int"},{"name":"a","type":"int"`), /Duplicate field a in record R/],
      [field(`"type":"int","order":"up"`), /Invalid order of field a/],
      [`{"type":"enum","name":"E"}`, /Enum has no symbols/],
      [`{"type":"enum","name":"E","symbols":["A","A"]}`, /Duplicate enum symbol: A/],
      [`{"type":"enum","name":"E","symbols":["A"],"default":"B"}`, /Enum Default: B is not in/],
      [`{"type":"fixed","name":"F","size":-1}`, /Invalid or no size/],
      [`{"type":"array"}`, /Array has no items type/],
      [`{"type":"map"}`, /Map has no values type/],
      ['\\"'.repeat(500_000), /not JSON/],
      ["/* ".repeat(300_000), /not JSON/],
      [`"int" /* no end`, /not JSON/],
      [`{"type":"array","items":`.repeat(600) + `"int"` + "}".repeat(600), /deeper than 512/],
    ] as const
  ) {
    assert.throws(
      () => parseAvro(text, NONE),
      (error) => error instanceof SchemaError && reason.test(error.message),
      text,
    );
  }
});
