import assert from "node:assert/strict";
import { terminologyProblems } from "../../../scripts/checks/terminology.ts";

Deno.test("a home-made term is found across a line break, but not in code or link targets", () => {
  const page = "```\nrights\n```\n`rights`, [copyrights](a.md#rights)\nProcessor\ntime";
  assert.deepEqual(terminologyProblems("a.md", page), [
    { at: "a.md:5", message: 'write "CPU time" instead of "Processor time"' },
  ]);
});
