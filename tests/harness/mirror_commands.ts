/** Runs commands against the source or the target of a mirror. */

import assert from "node:assert/strict";
import { bootstrapOf } from "./broker.ts";
import { runCommand } from "./command.ts";
import type { TestNode } from "./node.ts";

export const PASSWORD = "source-password";
export const CONFIGS = {
  "http.listen": "127.0.0.1:0",
  "offsets.topic.num.partitions": 1,
  "mirror.sync.interval.ms": 200,
};

export function commandsFor({ address }: Pick<TestNode, "address">) {
  const run = (line: string, input = "") =>
    runCommand(line.split(" "), {
      input,
      env: { SLUICE_BOOTSTRAP: bootstrapOf(address), SLUICE_SOURCE_PASSWORD: PASSWORD },
    });
  const done = async (line: string, input = "") => {
    const { code, stdout, stderr } = await run(line, input);
    assert.equal(code, 0, `${line}: ${stderr}`);
    return stdout;
  };
  return { run, done };
}
