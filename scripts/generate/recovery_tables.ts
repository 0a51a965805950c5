/** Writes the tables of log recovery into the README beside its code. */

import {
  ACTIONS,
  END_CASES,
  FAULTS,
  SCAN_CASES,
  SEGMENT_CASES,
  START_CASES,
} from "../../src/engine/log/recovery/recovery_table.ts";
import { root } from "../checks/check.ts";
import { formatted } from "./generated_files.ts";

const PATH = "src/engine/log/recovery/README.md";
const SECTION = /(?<=<!-- generated: recovery tables -->\n).*(?=<!-- end of generated text -->)/s;

const TABLES = {
  "Start offset": START_CASES,
  "Each range that differs from the inventory": SEGMENT_CASES,
  "End of the log": END_CASES,
  "Each scanned segment": SCAN_CASES,
};

export function withRecoveryTables(): Promise<Map<string, string>> {
  const lines = Object.entries(TABLES).flatMap(([title, rows]) => [
    `\n## ${title}\n`,
    "| case | found | action | fault |",
    "| - | - | - | - |",
    ...rows.map(({ name, found, action, fault }) =>
      `| ${name} | ${found} | ${ACTIONS[action]} | ${fault} (${FAULTS[fault]}) |`
    ),
  ]);
  const text = Deno.readTextFileSync(root + PATH).replace(SECTION, () => `${lines.join("\n")}\n\n`);
  return formatted(new Map([[PATH, text]]));
}
