/** Runs commands against the source or the target of a mirror. */

import { commands } from "./command.ts";
import type { TestNode } from "./node.ts";

export const PASSWORD = "source-password";
export const CONFIGS = {
  "http.listen": "127.0.0.1:0",
  "offsets.topic.num.partitions": 1,
  "mirror.sync.interval.ms": 200,
};

export function commandsFor({ address }: Pick<TestNode, "address">) {
  const { run, output } = commands(
    { address },
    { usesVariable: true, env: { SLUICE_SOURCE_PASSWORD: PASSWORD } },
  );
  return { run, done: output };
}
