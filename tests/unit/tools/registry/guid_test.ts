import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { javaUuid } from "../../../../src/common/core/bytes/uuid.ts";
import { RegistryState } from "../../../../src/tools/registry/state.ts";
import { guidOf } from "../../../../src/tools/registry/guid.ts";
import { decodeRecord, encodeRecord, type StoredSchema } from "../../../../src/tools/registry/records.ts";

const schema: StoredSchema = {
  subject: "a",
  version: 1,
  id: 1,
  schemaType: "AVRO",
  references: [],
  metadata: null,
  ruleSet: null,
  schema: '"string"',
  deleted: false,
};

function md5(text: string): string {
  return createHash("md5").update(text).digest("hex");
}

const hexOf = (one: StoredSchema) => guidOf(one).replaceAll("-", "");

Deno.test("a schema's GUID is the MD5 of its text, metadata and rule set, in that order", () => {
  assert.equal(hexOf(schema), md5('"string"'));
  assert.match(guidOf(schema), /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  const metadata = { tags: { f: ["A", "B"] }, properties: { k: "v", l: "w" }, sensitive: ["k"] };
  assert.equal(hexOf({ ...schema, metadata }), md5('"string"\x01fABkvlwk'));
  const rule = {
    name: "n",
    kind: "CONDITION",
    mode: "WRITE",
    type: "CEL",
    tags: ["t"],
    params: { p: "q" },
    expr: "e",
  };
  const ruleSet = {
    domainRules: [{ ...rule, disabled: false }],
    migrationRules: [{ name: "m", disabled: true }],
  };
  assert.equal(hexOf({ ...schema, ruleSet }), md5('"string"\x01m\x01nCONDITIONWRITECELtpqe'));
  assert.equal(hexOf({ ...schema, metadata: {}, ruleSet: {} }), md5('"string"\x01\x01'));
});

Deno.test("a schema keeps the GUID that another registry has given it", () => {
  const guid = "0b1e9c1e-0000-4000-8000-000000000001";
  const [record] = encodeRecord({ type: "SCHEMA", subject: "a", version: 1, value: { ...schema, guid } });
  const read = decodeRecord(record!.key, record!.value);
  assert.ok(read?.type === "SCHEMA" && read.value !== null);
  assert.equal(guidOf(read.value), guid);
});

Deno.test("a schema's GUID hashes reference versions as four bytes, and the GUID computed by Sluice 0.1.0 still finds the schema", () => {
  const value = {
    ...schema,
    references: [{ name: "N", subject: "s", version: 12 }],
    metadata: { properties: { 9: "a", 10: "b" } },
  };
  const [present, former] = ['"string"Ns\0\0\0\x0c\x0110b9a', '"string"Ns12\x019a10b'].map((text) =>
    javaUuid(Uint8Array.fromHex(md5(text)))
  );
  assert.equal(guidOf(value), present);
  const state = new RegistryState();
  state.apply({ type: "SCHEMA", subject: "a", version: 1, value });
  assert.deepEqual([state.byGuid(present!), state.byGuid(former!)], [[value], [value]]);
  state.apply({ type: "SCHEMA", subject: "a", version: 1, value: null });
  assert.deepEqual([state.byGuid(present!), state.byGuid(former!)], [[], []]);
});
