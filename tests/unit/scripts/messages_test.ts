// The declarations of messages are written from Kafka's definitions, which say less than the notation and more than it needs.

import assert from "node:assert/strict";
import type { KafkaField, KafkaMessage } from "../../../scripts/messages/definitions.ts";
import { renderMessages } from "../../../scripts/messages/render.ts";

/** The line that declares a field of a message with versions 1 to 4. */
function lineOf(field: Partial<KafkaField>, message: Partial<KafkaMessage> = {}): string {
  const text = renderMessages([{
    name: "TestRequest",
    validVersions: "1-4",
    fields: [{ name: "TopicId", type: "int32", versions: "0+", ...field }],
    ...message,
  }]);
  return /^topicId: (.*),$/m.exec(text)![1]!;
}

Deno.test("the message generator makes a field present in all versions required, unless Kafka's spec gives it a default", () => {
  assert.equal(lineOf({}), 'int32("0+")');
  assert.equal(lineOf({ default: "-1" }), 'int32("0+", { default: -1 })');
  assert.equal(lineOf({ type: "string", default: "a" }), 'string("0+", { default: "a" })');
  assert.equal(
    lineOf({ type: "int64", default: "9223372036854775807" }),
    'int64("0+", { default: 2 ** 63 })',
  );
  assert.equal(lineOf({ default: null }), 'int32("0+")', "a bare null declares nothing");
});

Deno.test("a field that some versions lack is generated with a default or as optional", () => {
  assert.equal(lineOf({ versions: "2+" }), 'int32("2+", { default: 0 })');
  assert.equal(lineOf({ versions: "1-3", type: "uuid" }), 'uuid("1-3", { default: ZERO_UUID })');
  assert.equal(lineOf({ versions: "2+", type: "[]string" }), 'arrayOf(string, "2+", { optional: true })');
});

Deno.test("nullableVersions, tags and flexibleVersions of Kafka's message spec appear in the generated field declaration", () => {
  assert.equal(
    lineOf({ type: "string", nullableVersions: "2+", default: "null" }),
    'string("0+", { nullable: "2+", default: null })',
  );
  assert.equal(lineOf({ tag: 3, taggedVersions: "0+" }), 'int32("0+", { tag: 3 })');
  assert.equal(lineOf({ tag: 3, taggedVersions: "2+" }), 'int32("0+", { tag: 3, tagged: "2+" })');
  assert.equal(lineOf({ flexibleVersions: "none" }), 'int32("0+", { flexible: "none" })');
});

Deno.test("the message generator declares a common struct once as a constant, and inlines a different struct with the same name", () => {
  const structOf = (name: string, type: string): KafkaMessage => ({
    name,
    validVersions: "0",
    fields: [
      { name: "First", type: "Part", versions: "0+" },
      { name: "More", type: "[]Part", versions: "0+" },
    ],
    commonStructs: [{ name: "Part", fields: [{ name: "Size", type, versions: "0+" }] }],
  });
  const text = renderMessages([structOf("A", "int32"), structOf("B", "int8")]).replace(/\s+/g, " ");
  assert.match(text, /^const part = { size: int32\("0\+"\), } as const;/);
  assert.match(text, /first: struct\("0\+", part\), more: array\("0\+", part\),/);
  assert.match(text, /first: struct\("0\+", { size: int8\("0\+"\), }\),/);
});

Deno.test("the message generator appends Sluice's own tagged fields after the fields of Kafka's spec", () => {
  const text = renderMessages([{
    name: "UnregisterBrokerRequest",
    validVersions: "0",
    fields: [{ name: "BrokerId", type: "int32", versions: "0+" }],
  }]);
  assert.match(text, /brokerId: int32\("0\+"\),\n.*\nstaysOut: bool\("0\+", { tag: OWN_TAGS }\),/);
});
