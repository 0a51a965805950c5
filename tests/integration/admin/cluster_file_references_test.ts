/** The references between schemas in an exported cluster file. */

import assert from "node:assert/strict";
import { commands } from "../../harness/command.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const base = (field: string) =>
  JSON.stringify({ type: "record", name: "A", fields: [{ name: field, type: "int", default: 0 }] });

Deno.test("an exported schema reference resolves to the same schema in another registry, although versions were deleted", async () => {
  await using source = await startNode(REST_CONFIGS);
  for (const field of ["f1", "f2", "f3"]) {
    await source.rest.done("POST", "/subjects/base/versions", { schema: base(field) });
  }
  await source.rest.done("POST", "/subjects/a-user/versions", {
    schema: '{"type":"record","name":"B","fields":[{"name":"a","type":"A"}]}',
    references: [{ name: "A", subject: "base", version: 2 }],
  });
  await source.rest.done("DELETE", "/subjects/base/versions/1");
  const file = await commands(source).output("export --only schemas");
  assert.equal(await commands(source).output("apply -", file), "");

  for (const deleted of [[], ["g1", "g2"]]) {
    await using target = await startNode(REST_CONFIGS);
    for (const field of deleted) {
      await target.rest.done("POST", "/subjects/base/versions", { schema: base(field) });
    }
    if (deleted.length > 0) await target.rest.done("DELETE", "/subjects/base");
    await commands(target).output("apply -", file);
    const [{ version }] = (await target.rest.done("GET", "/subjects/a-user/versions/1")).references;
    assert.equal((await target.rest.done("GET", `/subjects/base/versions/${version}`)).schema, base("f2"));
    assert.equal(await commands(target).output("apply -", file), "");
  }
});
