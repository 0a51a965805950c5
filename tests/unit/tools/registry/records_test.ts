/** The records of the topic `_schemas`, which other programs may write, too. */

import assert from "node:assert/strict";
import { encodeUtf8, textOf } from "../../../../src/common/core/bytes/bytes.ts";
import { guidOf } from "../../../../src/tools/registry/guid.ts";
import { decodeRecord, encodeRecord } from "../../../../src/tools/registry/records.ts";
import { RegistryState } from "../../../../src/tools/registry/state.ts";

const decode = (key: unknown, value: unknown) =>
  decodeRecord(encodeUtf8(JSON.stringify(key)), encodeUtf8(JSON.stringify(value)));

const key = { keytype: "SCHEMA", subject: "a", version: 1, magic: 1 };
const value = { id: 7, schema: '"int"', references: null, ruleSet: { domainRules: null }, metadata: null };

Deno.test("registry: unknown fields of a stored SCHEMA record are preserved when the record is decoded and re-encoded", () => {
  for (
    const odd of [
      { ruleSet: { domainRules: [{ name: "r", later: 1 }], enableAt: "CLIENT" } },
      { ruleSet: { domainRules: [null] } },
      { later: { a: 1 } },
    ]
  ) {
    const record = decode(key, { ...value, ...odd });
    assert.ok(record?.type === "SCHEMA" && record.value !== null);
    assert.match(guidOf(record.value), /^[\da-f-]{36}$/);
    assert.partialDeepStrictEqual(JSON.parse(textOf(encodeRecord(record)[0]!.value!)!), odd);
  }
});

Deno.test("registry: a malformed schema record is not served, but its id is never reused", () => {
  for (
    const odd of [
      { references: {} },
      { references: [{ name: "b", subject: 5, version: 1 }] },
      { schema: null },
      { id: "7" },
    ]
  ) {
    const state = new RegistryState();
    state.apply(decode(key, { ...value, ...odd })!);
    assert.deepEqual([state.byId(7), state.maxId(".")], [[], 7], JSON.stringify(odd));
  }
});

Deno.test("registry: CONFIG and MODE records whose value is not a JSON object are skipped", () => {
  assert.equal(decode({ keytype: "CONFIG", subject: null, magic: 0 }, "FULL"), null);
  assert.equal(decode({ keytype: "MODE", subject: "a", magic: 0 }, ["IMPORT"]), null);
});
