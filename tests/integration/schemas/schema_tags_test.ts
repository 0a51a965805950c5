/** Tags on the records and fields of schemas, and what newer clients ask for besides. */

import assert from "node:assert/strict";
import { record, refuses, registryTest } from "../../harness/registry.ts";

const entity = (entityPath: string, entityType: string, ...tags: string[]) => ({
  schemaEntity: { entityPath, entityType },
  tags,
});

registryTest(
  "tags can be added to a schema, are inherited by later versions, and can be removed",
  async (node) => {
    const { rest } = node;
    const path = "/subjects/a/versions";
    const register = (body: object) => rest.done("POST", path, body);
    const tags = async () => (await rest.done("GET", `${path}/latest?findTags=*`)).schemaTags;
    const field = entity("Order.a", "sr_field", "PII");
    const whole = entity("Order", "sr_record", "GDPR", "LEGAL");
    await register(record("a"));
    const tagged = await register({ ...record("a"), schemaTagsToAdd: [field, whole] });
    assert.equal(tagged.version, 2);
    assert.deepEqual(tagged.metadata, { properties: { "confluent:version": "2" } });
    const { schema } = await rest.done("GET", `${path}/2`);
    assert.deepEqual(JSON.parse(schema), {
      ...JSON.parse(record("a").schema),
      fields: [{ name: "a", type: "int", "confluent:tags": ["PII"] }],
      "confluent:tags": ["GDPR", "LEGAL"],
    });
    assert.deepEqual(await tags(), [whole, field]);
    assert.deepEqual((await rest.done("GET", "/schemas/ids/2?findTags=PII&findTags=NONE")).schemaTags, [
      field,
    ]);

    await register({ ...record("a", "b?"), propagateSchemaTags: true });
    assert.deepEqual(await tags(), [whole, field]);
    await register({ schemaTagsToRemove: [field, entity("Order", "sr_record", "LEGAL")] });
    assert.deepEqual(await tags(), [entity("Order", "sr_record", "GDPR")]);
    const message = await refuses(node, 42201, "POST", path, {
      ...record("a"),
      schemaTagsToAdd: [entity("Order.z", "sr_field", "PII")],
    });
    assert.equal(message, "No matching path 'Order.z' found in the schema");
  },
);

registryTest(
  "POST to a version's /tags path registers a new version of the same schema with changed rules",
  async (node) => {
    const { rest } = node;
    await rest.done("POST", "/subjects/a/versions", record("a"));
    const path = "/subjects/a/versions/latest/tags";
    const rule = (name: string, expr: string) => ({ name, type: "CEL", expr, disabled: false });
    const first = await rest.done("POST", path, {
      newVersion: 2,
      tagsToAdd: [entity("Order.a", "sr_field", "PII")],
      rulesToMerge: { domainRules: [rule("x", "1"), rule("y", "1")] },
    });
    assert.deepEqual([first.subject, first.version, first.id], ["a", 2, 2]);
    assert.deepEqual(first.ruleSet, { domainRules: [rule("x", "1"), rule("y", "1")] });
    const second = await rest.done("POST", path, {
      tagsToRemove: [entity("Order.a", "sr_field", "PII")],
      rulesToMerge: { domainRules: [rule("y", "2")] },
      rulesToRemove: ["x"],
    });
    assert.deepEqual(second.ruleSet, { domainRules: [rule("y", "2")] });
    assert.deepEqual([second.version, second.schema], [3, record("a").schema]);
    const change = { newVersion: 3, tagsToAdd: [entity("Order.a", "sr_field", "PII")] };
    await refuses(node, 42201, "POST", path, change);
    await refuses(node, 40401, "POST", "/subjects/none/versions/1/tags", change);
    await refuses(node, 40402, "POST", "/subjects/a/versions/9/tags", change);
  },
);

registryTest(
  "with the confluent-accept-unknown-properties header, a schema response also has the subject, version and timestamp",
  async ({ rest }) => {
    const startMs = Date.now();
    await rest.done("POST", "/subjects/a/versions", record("a"));
    await rest.done("POST", "/subjects/b/versions", record("a"));
    await rest.done("DELETE", "/subjects/a");
    const ask = async (path: string) => {
      const headers = { "confluent-accept-unknown-properties": "true" };
      const { ts, guid, schema, ...others } = (await rest.ask("GET", path, { headers })).body;
      assert.equal(schema, record("a").schema);
      assert.ok(ts >= startMs && ts <= Date.now(), String(ts));
      assert.match(guid, /^[\da-f]{8}-/);
      return others;
    };
    assert.deepEqual(await ask("/schemas/ids/1"), { subject: "b", version: 1, deleted: false });
    assert.deepEqual(await ask("/schemas/ids/1?subject=a"), { subject: "a", version: 1, deleted: true });
    assert.deepEqual(await ask("/subjects/b/versions/1"), {
      subject: "b",
      version: 1,
      id: 1,
      deleted: false,
    });
    assert.deepEqual(await rest.done("GET", "/schemas/ids/1"), { schema: record("a").schema });
  },
);

registryTest(
  "a new schema cannot reference a deleted version, and references can be returned with context-qualified subjects",
  async (node) => {
    const { rest } = node;
    await rest.done("POST", "/subjects/:.team:order/versions", record("a"));
    const bill = {
      schema: `{"type":"record","name":"Bill","fields":[{"name":"order","type":"Order"}]}`,
      references: [{ name: "Order", subject: "order", version: 1 }],
    };
    const path = "/subjects/:.team:bill/versions";
    await rest.done("POST", path, bill);
    assert.deepEqual((await rest.done("GET", `${path}/1`)).references, bill.references);
    const [qualified] = (await rest.done("GET", `${path}/1?referenceFormat=qualified`)).references;
    assert.equal(qualified.subject, ":.team:order");
    const referrers = "/subjects/:.team:order/versions/1/referencedby";
    assert.deepEqual(await rest.done("GET", `${referrers}?limit=1`), [2]);
    assert.deepEqual(await rest.done("GET", `${referrers}?offset=1`), []);
    await rest.done("DELETE", "/subjects/:.team:bill");
    await rest.done("DELETE", "/subjects/:.team:order");
    assert.match(await refuses(node, 42201, "POST", path, bill), /No schema reference found/);
  },
);

registryTest(
  "GET /schemas/ids/{id}?format=ignore_extensions returns a Protobuf schema without custom options and extensions",
  async ({ rest }) => {
    const text = (option: string, extension: string) => `syntax = "proto3";

import "google/protobuf/descriptor.proto";

message Order {
  int32 id = 1${option};
}
${extension}`;
    const extension = "\nextend google.protobuf.FieldOptions {\n  string note = 50001;\n}\n";
    const schema = text(' [(note) = "x"]', extension);
    await rest.done("POST", "/subjects/a/versions", { schemaType: "PROTOBUF", schema });
    assert.equal((await rest.done("GET", "/schemas/ids/1")).schema, schema);
    assert.equal((await rest.done("GET", "/schemas/ids/1?format=ignore_extensions")).schema, text("", ""));
  },
);
