import assert from "node:assert/strict";
import { schemaIdsOf, schemaWarnings } from "../../../../src/http/dashboard/client/records/schema_ids.ts";

/** A registry in which id 1 refers to `inner`. */
const side = (schema: string, inner: string, version = 1) => ({
  topic: "t",
  get(path: string) {
    if (path === `/subjects/inner/versions/${version}`) return Promise.resolve({ schema: inner });
    if (!path.startsWith("/schemas/ids/1?")) return Promise.reject(new Error("not found"));
    return Promise.resolve({ schema, references: [{ name: "I", subject: "inner", version }] });
  },
});

Deno.test("a copy to another cluster warns unless its schema id names the same schema there", async () => {
  const compare = async (id: number, to: ReturnType<typeof side>) =>
    (await schemaWarnings(schemaIdsOf({ valueSchema: { type: "AVRO", id } }), side("a", "i"), to)).join();
  assert.equal(await compare(1, side("a", "i", 2)), "");
  assert.match(await compare(1, side("b", "i")), /id 1 names another schema/);
  assert.match(await compare(1, side("a", "j")), /id 1 names another schema/);
  assert.match(await compare(2, side("a", "i")), /could not be compared.*not found/);
});
