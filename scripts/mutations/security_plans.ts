/**
 * `deno task mutate:security`: plants bugs in the plans of ports, one at a time in a copy of the last commit, and shows
 * that the comparison with Kafka's verdicts finds each of them.
 */

import { rmSync, writeFileSync } from "node:fs";
import { taskArguments } from "../arguments.ts";
import { runProgram } from "../checks/check.ts";
import { summaryLine } from "../testing/deno_test_process.ts";
import { copySources } from "./copy_sources.ts";
import type { Mutation } from "./mutations.ts";
import { PlantedCode } from "./planted_code.ts";

const TEST = "tests/integration/security/kafka_verdicts_test.ts";

const BUGS: readonly Mutation[] = [
  {
    name: "a listener without a protocol opens",
    in: "planPorts",
    find: "checkProtocols(planning);",
    replace: "",
  },
  {
    name: "Java classes are skipped",
    in: "findUnplannedInputs",
    find: "unsupported.push(...unsupportedCode(name, text, definition));",
    replace: "",
  },
  {
    name: "the variable of a config provider is the password",
    in: "withVariables",
    find: "setting === undefined",
    replace: "true",
    and: [{ in: "findUnplannedInputs", find: "unresolvedVariable(text) === undefined", replace: "true" }],
  },
  {
    name: "revocation options are skipped",
    in: "findUnplannedInputs",
    find: "reason !== undefined",
    replace: "false",
  },
  {
    name: "PLAIN without users admits the cluster's",
    in: "plainUsers",
    find: "const { jaasFile } = others;",
    replace: "return null; const { jaasFile } = others;",
  },
  {
    name: "a listener ignores its own ssl.client.auth",
    in: "tlsPlan",
    find: 'settings["ssl.client.auth"]',
    replace: 'config.get("ssl.client.auth")',
  },
  {
    name: "any audience is accepted",
    in: "signedTokenPlan",
    find: "rules: { audiences,",
    replace: "rules: { audiences: [],",
  },
  {
    name: "a key store trusts its whole CA",
    in: "certificatesOf",
    find: 'trusted.join("")',
    replace: 'certificates.join("")',
  },
  {
    name: "mapping rules are JavaScript patterns",
    in: "ruleOf",
    find: "fromJavaPattern(pattern)",
    replace: '{ source: pattern.replace("(?i)", ""), flags: "" }',
  },
];

taskArguments(import.meta, {});
const directory = copySources([
  TEST,
  "tests/golden/security_files.json",
  "tests/golden/security_verdicts.jsonl",
]);
const code = new PlantedCode(directory);
const counts = { passed: 0, failed: 0 };
for (const bug of BUGS) {
  const changed = code.change(bug);
  for (const [path, text] of changed) writeFileSync(path, text);
  const words = ["test", "-A", "--no-check", "--fail-fast", TEST];
  const { output } = await runProgram(Deno.execPath(), words, { cwd: directory });
  const finding = /AssertionError: (.*)/.exec(output)?.[1];
  console.log(`${bug.name}: ${finding === undefined ? "NOT FOUND" : `found: ${finding}`}`);
  counts[finding === undefined ? "failed" : "passed"]++;
  for (const path of changed.keys()) writeFileSync(path, code.sources.get(path)!);
}
rmSync(directory, { recursive: true });
console.log(summaryLine({ ...counts, skipped: 0 }));
Deno.exit(counts.failed === 0 ? 0 : 1);
