import assert from "node:assert/strict";
import { type Definition, unitOf } from "../../../../src/common/config/definition.ts";
import { configReference } from "../../../../scripts/generate/config_reference.ts";
import { parseHumanValue } from "../../../../src/common/config/sources/human_values.ts";
import {
  brokerAreas,
  brokerTable,
  groupTable,
  type Table,
  topicTable,
} from "../../../../src/common/config/table.ts";
import { complaintAbout, formatValue, parseValue } from "../../../../src/common/config/values.ts";

const rows: readonly (readonly [string, Definition])[] = [
  ...Object.entries(brokerTable as Table),
  ...Object.entries(topicTable as Table),
  ...Object.entries(groupTable as Table),
];

Deno.test("no broker config is defined in more than one section of the config table", () => {
  const names = Object.values(brokerAreas).flatMap((area) => Object.keys(area));
  assert.equal(names.length, Object.keys(brokerTable).length);
});

Deno.test("every default passes its own validation, and round-trips as text", () => {
  for (const [name, definition] of rows) {
    if (definition.fallback === null) continue;
    assert.equal(complaintAbout(definition, definition.fallback), null, name);
    const text = formatValue(definition.type, definition.fallback) ?? "";
    assert.deepEqual(parseValue(name, definition, text), { ok: true, value: definition.fallback }, name);
    assert.deepEqual(parseHumanValue(name, definition, text), { ok: true, value: definition.fallback }, name);
  }
});

Deno.test("every config has a description that is a sentence", () => {
  for (const [name, { doc, differs }] of rows) {
    assert.match(doc, /^[A-Z].*[^.]\.$/, name);
    if (differs !== undefined) assert.match(differs, /^[A-Z].*\.$/, name);
  }
});

Deno.test("a topic config has the same type and unit as the broker config that it inherits from", () => {
  for (const [name, row] of Object.entries(topicTable as Table)) {
    if (row.broker === undefined) continue;
    const broker: Definition | undefined = (brokerTable as Table)[row.broker];
    assert.equal(broker?.type, row.type, name);
    assert.equal(unitOf(row.broker, broker ?? {}), unitOf(name, row), name);
  }
});

Deno.test("share.auto.offset.reset accepts latest, earliest or by_duration with an ISO 8601 duration, and nothing else (KIP-1106)", () => {
  const definition = groupTable["share.auto.offset.reset"];
  const takes = (text: string) => parseValue("share.auto.offset.reset", definition, text).ok;
  assert.deepEqual(
    ["latest", "earliest", "by_duration:P1DT2H3M4.5S", "by_duration:PT5M"].filter(takes).length,
    4,
  );
  assert.deepEqual(
    ["newest", "by_duration:", "by_duration:P", "by_duration:PT", "by_duration:5m"].filter(takes),
    [],
  );
});

Deno.test("the generated config reference lists every broker config except the internal ones", () => {
  const reference = configReference();
  for (const [name, { internal }] of Object.entries(brokerTable as Table)) {
    assert.equal(reference.includes(`| \`${name}\` |`), !internal, name);
  }
});
