/** `sluice fault list`. */

import { listFaults, type ShownRule } from "../../tools/admin/test_controls/faults.ts";
import { effectTexts, selectorTexts } from "../../common/protocol/fault_apis.ts";
import { defineCommand } from "../command.ts";
import type { CliContext } from "../context.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { type Columns, printJson, printResult } from "../shared/terminal/output.ts";
import { message } from "../shared/values/options.ts";

const COLUMNS: Columns<ShownRule> = {
  ID: (rule) => rule.id,
  API: (rule) => rule.api,
  SELECTS: (rule) => selectorTexts(rule).join(", ") || "all",
  FAULT: (rule) => effectTexts(rule).join(", "),
  COUNT: (rule) => rule.count ?? "-",
  HITS: (rule) => rule.hits,
};

export const listCommand = defineCommand({
  options: {},
  sharedOptions: resultFlags,
  description:
    message`Lists the fault rules, oldest first. HITS counts the requests that a rule has applied to. A rule that is used up stays in the list until it is removed.`,
  examples: [
    ["sluice fault list", "Show the rules"],
    ["sluice fault list -o json | jq '.[0].hits'", "Check that a fault has happened"],
  ],
  run: async (options, context) =>
    await printResult(context, await readCluster(listFaults, {}, { options, context }), COLUMNS),
});

export function printRule(rule: ShownRule, context: CliContext): Promise<unknown> {
  return context.isJson ? printJson(context, rule) : printResult(context, [rule], COLUMNS);
}
