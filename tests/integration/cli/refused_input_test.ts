/** Input that cannot be applied as it is written: what the commands say, and what they leave. */

import assert from "node:assert/strict";
import { Field } from "../../../src/tools/admin/cluster_file/field.ts";
import { CommandError } from "../../../src/common/core/command_error.ts";
import { commands } from "../../harness/command.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const schemaOf = (...names: string[]) =>
  JSON.stringify({
    type: "record",
    name: "A",
    fields: names.map((name) => ({ name, type: "int", default: 0 })),
  });

Deno.test("apply, produce and group import refuse or warn about input that conflicts with the cluster's topics, schemas or groups", async (t) => {
  await using node = await startNode(REST_CONFIGS);
  const run = commands(node, { usesVariable: true, env: { X: "hunter2" } }).run;

  await t.step("apply does not re-register a soft-deleted schema version after a later version", async () => {
    const all = [schemaOf("a"), schemaOf("a", "b"), schemaOf("a", "b", "c")];
    // Each subject has the numbers of its deleted versions in its name.
    const subjects = ["s1", "s2", "s3", "s12", "s13", "s23"];
    const versions = all.map((schema) => ({ schema }));
    const file = JSON.stringify({ schemas: Object.fromEntries(subjects.map((one) => [one, { versions }])) });
    for (const subject of subjects) {
      for (const one of versions) await node.rest.done("POST", `/subjects/${subject}/versions`, one);
      for (const one of subject.slice(1)) {
        await node.rest.done("DELETE", `/subjects/${subject}/versions/${one}`);
      }
    }
    const { code, stderr } = await run("apply -", file);
    assert.equal(code, 0, stderr);
    for (const subject of subjects) {
      assert.equal((await node.rest.done("GET", `/subjects/${subject}/versions/latest`)).schema, all[2]);
    }
    assert.deepEqual(
      stderr.match(/s\d+\.versions\[\d\](?=: this version is skipped)/g)?.sort(),
      ["s1.versions[0]", "s12.versions[0]", "s12.versions[1]", "s13.versions[0]", "s2.versions[1]"],
    );
    assert.equal((await run("apply -", file)).stdout, "");
    const older = JSON.stringify({ schemas: { s1: { schema: all[1] } } });
    assert.match((await run("apply -", older)).stderr, /the latest version is 3, and not the last schema/);
  });

  await t.step(
    "the error for a refused config does not reveal a value that comes from an environment variable",
    async () => {
      await run("topic create old");
      for (const topic of ["new", "old"]) {
        const { stderr } = await run(
          "apply - --plan",
          `topics: {${topic}: {configs: {retention.ms: {env: X}}}}`,
        );
        assert.match(stderr, /retention\.ms/);
        assert.doesNotMatch(stderr, /hunter2/);
      }
    },
  );

  await t.step("produce creates no topic if its schema is missing", async () => {
    assert.match((await run("produce typo --schema nope", "1")).stderr, /schema "nope" not found/);
    assert.doesNotMatch((await run("topic list")).stdout, /typo/);
  });

  await t.step(
    "group import warns if one group has both consumer group and share group offsets",
    async () => {
      await run("topic create two --partitions 2");
      const line = { group: "g", topic: "two", offset: 0, metadata: "" };
      const lines = [{ ...line, partition: 0 }, { ...line, partition: 1, type: "share" }];
      const { stderr } = await run("group import", lines.map((one) => JSON.stringify(one)).join("\n"));
      assert.match(stderr, /warning: .*of a share group, but is imported for a consumer group/);
    },
  );
});

Deno.test("an error wrapped in a cluster file error keeps its message and hint, prefixed with the file name", async () => {
  const failed = Promise.reject(new CommandError(["not found", "Set it."]));
  await assert.rejects(Field.parse("f", {}).requested(failed), { message: "f: not found. Set it." });
});
