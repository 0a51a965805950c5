/** The planted bugs that show that the simulator bites fit the sources as they are. */

import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Mutation, mutations } from "../../../scripts/mutations/mutations.ts";
import { PlantedCode } from "../../../scripts/mutations/planted_code.ts";

Deno.test("each mutation-testing entry still applies to the current source code", () => {
  const code = new PlantedCode(fileURLToPath(new URL("../../../", import.meta.url)));
  for (const mutation of mutations) assert.notEqual(code.change(mutation).size, 0, mutation.name);
});

Deno.test("a mutation is located by its function name and tokens, and throws if it has no unique match", () => {
  const root = mkdtempSync(join(tmpdir(), "sluice-planted-"));
  const path = join(root, "src/engine/log/moved.ts");
  const bug: Mutation = { name: "skip it", in: "Log.#end", find: "max(this.a, b)", replace: "b" };
  const change = (text: string, mutation = bug) => {
    writeFileSync(path, text);
    return new PlantedCode(root).change(mutation).get(path);
  };
  try {
    mkdirSync(join(root, "src/engine/log"), { recursive: true });
    const other = "  start() { return max(this.a, b); }\n";
    assert.equal(
      change(
        `export class Log {\n${other}  #end() {\n    return max(\n      this.a,\n      b,\n    );\n  }\n}\n`,
      ),
      `export class Log {\n${other}  #end() {\n    return b;\n  }\n}\n`,
    );
    const start = 'In scripts/*mutations.ts, mend the planted bug "skip it": ';
    const fails = (text: string, message: string) =>
      assert.throws(() => change(text), { message: start + message });
    fails(
      "const Log = 1;",
      "nothing in src is called Log.#end. Name the function or member that it is in now.",
    );
    fails(
      "class Log { #end() { return max(this.a, bc); } }",
      "Log.#end has the code max(this.a, b) 0 times, not once. Write what the code is now.",
    );
    fails(
      "class Log { #end() { return max(this.a, b) + max(this.a, b); } }",
      "Log.#end has the code max(this.a, b) 2 times, not once. Write more of the code around it.",
    );
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
});
