/**
 * Orders the config changes of a cluster file so that no intermediate state deletes records that the final state keeps.
 * Topics inherit the broker defaults, and the two cannot be changed atomically. For example, a lower `log.retention.ms`
 * must wait until the topics have their own `retention.ms`.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { configStep, type WantedConfig } from "../configs/step.ts";
import type { Step } from "../plan.ts";
import type { ConfigsStep } from "./configs.ts";
import { type PlanOptions } from "./section.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";

function setsConfigs(step: Step, type: number): step is ConfigsStep {
  return "resource" in step && (step as ConfigsStep).resource.type === type;
}

/** The step that changes the defaults of all brokers. */
export function defaultsStep(steps: readonly Step[]): ConfigsStep | undefined {
  return steps.find((one) => setsConfigs(one, ConfigResourceType.BROKER));
}

/**
 * Moves the broker defaults that delete records after the topic configs, which may override them. The other defaults
 * stay first, because a topic config may be reset to them. Steps are split where necessary.
 */
export async function inSafeOrder(steps: readonly Step[], options: PlanOptions): Promise<Step[]> {
  const defaults = defaultsStep(steps);
  const end = steps.findLastIndex((one) => setsConfigs(one, ConfigResourceType.TOPIC)) + 1;
  if (defaults === undefined || defaults.changes[0]!.risk !== "data" || end === 0) return [...steps];
  const alone = await mapConcurrently(defaults.configs, (one) => partOf(defaults, [one], options));
  const losing = defaults.configs.filter((_, at) => alone[at]![0]!.changes[0]!.risk === "data");
  // Each cleanup policy deletes what the other keeps, so a topic must not return to a default that is about to change.
  const changesPolicy = losing.some(({ name }) => name === "log.cleanup.policy");
  const isLate = (one: WantedConfig) =>
    losing.includes(one) || (changesPolicy && one.name === "cleanup.policy" && one.value === null);
  const halves = await mapConcurrently(steps.slice(0, end), async (step) => {
    if (step !== defaults && !setsConfigs(step, ConfigResourceType.TOPIC)) return { early: [step], late: [] };
    const whole = step as ConfigsStep;
    return {
      early: await partOf(whole, whole.configs.filter((one) => !isLate(one)), options),
      late: await partOf(whole, whole.configs.filter(isLate), options),
    };
  });
  return [
    ...halves.flatMap(({ early }) => early),
    ...halves.flatMap(({ late }) => late),
    ...steps.slice(end),
  ];
}

/** Plans some of the configs of a step. A preview validates all of them, because they may be valid only together. */
async function partOf(
  whole: ConfigsStep,
  configs: readonly WantedConfig[],
  { cluster, force, defaults }: PlanOptions,
): Promise<Step[]> {
  if (configs.length === 0) return [];
  if (configs.length === whole.configs.length) return [whole];
  const { resource } = whole;
  const part = await configStep(cluster, { resource, configs }, { force, defaults, hidesInherited: true });
  const check = async () => (await whole.check!()).map((one) => ({ ...one, change: part.changes[0]! }));
  return [{ ...part, check }];
}
