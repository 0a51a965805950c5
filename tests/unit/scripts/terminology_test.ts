import assert from "node:assert/strict";
import ts from "typescript";
import { proseOf, terminologyProblems } from "../../../scripts/checks/terminology.ts";

Deno.test("the terminology check finds a banned term across a line break, but ignores code and link targets", () => {
  const page = "```\nrights\n```\n`rights`, [copyrights](a.md#rights)\nProcessor\ntime";
  assert.deepEqual(terminologyProblems("a.md", page), [
    { at: "a.md:5", message: 'write "CPU time" instead of "Processor time"' },
  ]);
});

Deno.test("the terminology check reads the comments and identifiers of a source file, but not its strings", () => {
  const source = [
    'const message = `remote storage ${"has no rights"} in the store`;',
    "/**",
    " * Reads from remote",
    " * storage.",
    " */",
    "function checkRemoteStorage() {}",
  ].join("\n");
  const file = ts.createSourceFile("a.ts", source, ts.ScriptTarget.ESNext);
  assert.deepEqual(terminologyProblems("a.ts", proseOf(file)), [
    { at: "a.ts:3", message: 'write "tiered storage" instead of "remote storage"' },
    { at: "a.ts:6", message: 'write "tiered storage" instead of "Remote Storage"' },
  ]);
});
