/** Evaluates the shipped alert rules with `promtool test rules`, on series that Prometheus would have scraped. */

import assert from "node:assert/strict";
import { alertRules } from "../../scripts/monitoring/alerts.ts";
import { temporaryDirectory } from "./broker.ts";
import { debianPackage } from "./requirements.ts";

export const PROMTOOL = debianPackage("prometheus", ["promtool", "--version"]);

export type Labels = Readonly<Record<string, string>>;

/** A series with one value per minute, in promtool's notation: `0x9 1+2x5` is ten zeros, and then 1, 3, 5 and so on. */
export interface Series {
  readonly name: string;
  readonly labels: Labels;
  readonly values: string;
}

export interface AlertCase {
  readonly name: string;
  readonly series: readonly Series[];
  readonly atMinute: number;
  /** Every alert that fires then, with the job for which it fires. */
  readonly firing: readonly (readonly [alert: string, job: string])[];
}

function selectorOf(name: string, labels: Labels): string {
  return `${name}{${
    Object.entries(labels).map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(",")
  }}`;
}

/** Fails unless each case fires exactly its alerts. */
export async function assertAlerts(cases: readonly AlertCase[]): Promise<void> {
  const tests = cases.map(({ name, series, atMinute, firing }) => ({
    name,
    interval: "1m",
    input_series: series.map((one) => ({ series: selectorOf(one.name, one.labels), values: one.values })),
    promql_expr_test: [{
      expr: 'group by (alertname, job) (ALERTS{alertstate="firing"})',
      eval_time: `${atMinute}m`,
      exp_samples: firing.map(([alertname, job]) => ({
        labels: selectorOf("", { alertname, job }),
        value: 1,
      })),
    }],
  }));
  const directory = temporaryDirectory();
  Deno.writeTextFileSync(`${directory}/alerts.yml`, alertRules());
  Deno.writeTextFileSync(`${directory}/test.yml`, JSON.stringify({ rule_files: ["alerts.yml"], tests }));
  const { code, stdout, stderr } = await new Deno.Command("promtool", {
    args: ["test", "rules", `${directory}/test.yml`],
  }).output();
  assert.equal(code, 0, new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr));
}
