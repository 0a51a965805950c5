/** A trial whose input is out of order in time. Any two ways to run it must agree, unless one of them warns. */

import { messageOf } from "../../../src/common/core/errors.ts";
import { Prng } from "../prng.ts";
import { BEGINNING_MS } from "../machine_time.ts";
import type { Host } from "../scheduler.ts";
import { runInCluster } from "./cluster_trial.ts";
import { runLocally } from "./local_trial.ts";
import { type InputRecord, runModel } from "./model/model.ts";
import {
  declareTree,
  generateTree,
  hasOneAnswer,
  KEYS,
  nodesOf,
  topicOf,
  writesTable,
} from "./applications.ts";
import {
  generateTrial,
  type Judge,
  lastRows,
  lineOf,
  type Outcome,
  sinksOf,
  sourcesOf,
  type Trial,
  unorderedSinkOf,
  WEEK_MS,
} from "./trial.ts";

/** The least distance between two times of the input. A unit above 1 gives some windows a long grace. */
const UNIT_MS = 2;
/** An application needs two looks, three seconds apart, to warn that a quiet partition holds results. */
const QUIET_WARNING_MS = 7_000;

export function generateDisorder(seed: number): Trial {
  const prng = new Prng(seed);
  const maxNodes = 3 + prng.below(6);
  let tree = generateTree(prng);
  while (!hasOneAnswer(tree) || nodesOf(tree).length > maxNodes) tree = generateTree(prng);
  const topics = sourcesOf(tree).map(topicOf);
  if (nodesOf(tree).some(({ operator }) => operator === "globalLookUp")) topics.push("global");
  const keys = KEYS.slice(0, 2 + prng.below(3));
  const nullChance = prng.pick([0, 0.2]);
  let time = BEGINNING_MS - WEEK_MS;
  const input = Array.from({ length: 4 + prng.below(16) }, (): InputRecord => {
    time += UNIT_MS * (1 + prng.below(prng.chance(0.2) ? 100 : 20));
    const value = prng.chance(nullChance) ? null : `${time}`;
    return { topic: prng.pick(topics), key: prng.pick(keys), value, time };
  });
  // Few records are delayed, because a single warning excuses the whole run.
  for (let left = prng.below(4); left > 0; left--) {
    const from = prng.below(input.length);
    input.splice(from + 1 + prng.below(5), 0, ...input.splice(from, 1));
  }
  return { seed, tree, input, schedule: generateTrial(seed).schedule, unitMs: UNIT_MS };
}

/** Returns the input as a backlog is merged whose partitions are those of `partitionOf`. */
function merged(input: readonly InputRecord[], partitionOf: (record: InputRecord) => string): InputRecord[] {
  const passed = new Map<string, number>();
  const placed = input.map((record) => {
    const ms = Math.max(record.time, passed.get(partitionOf(record)) ?? -1);
    passed.set(partitionOf(record), ms);
    return { record, ms };
  });
  return placed.sort((one, other) => one.ms - other.ms).map(({ record }) => record);
}

const byKey = ({ topic, key }: InputRecord) => `${topic} ${key}`;

async function outcomesOf(trial: Trial, host: Host | null): Promise<Map<string, Outcome>> {
  const { input, schedule } = trial;
  const outcomes = new Map([
    ["the test", await runLocally(trial)],
    ["merged topics", await runLocally({ ...trial, input: merged(input, ({ topic }) => topic) })],
    ["merged keys", await runLocally({ ...trial, input: merged(input, byKey) }, KEYS.length)],
  ]);
  if (host === null) return outcomes;
  const plain = { ...schedule, partitions: 1, instances: 1, backlog: 1, kills: 0 };
  outcomes.set("a backlog", await runInCluster(host, { ...trial, schedule: plain }));
  // A process that is killed may not have logged its warning yet.
  const unkilled = { ...trial, schedule: { ...schedule, kills: 0 } };
  outcomes.set("the schedule", await runInCluster(host, unkilled, { lingerMs: QUIET_WARNING_MS }));
  return outcomes;
}

function disagreementOf({ tree, input, unitMs }: Trial, outcomes: Map<string, Outcome>): string | null {
  // The order in a sink counts only for a table.
  const excuses = (warning: string) => writesTable(tree) || unorderedSinkOf(warning) === undefined;
  // A run reports each record that fails.
  const silent = [...outcomes].filter(([, { warnings, results }]) =>
    !warnings.some(excuses) && !results.get("failed")?.length
  );
  const { written } = runModel((sources) => declareTree(tree, sources, unitMs), merged(input, byKey));
  for (const topic of sinksOf(tree)) {
    const optional = new Set(written.get(topic)?.filter(({ isOptional }) => isOptional).map(lineOf));
    const texts = silent.map(([, { results }]) => {
      const all = results.get(topic) ?? [];
      const lines = (topic === "out" && writesTable(tree) ? lastRows(all) : all).map(lineOf);
      return lines.filter((line) => !optional.has(line)).sort().join();
    });
    const other = texts.findIndex((text) => text !== texts[0]);
    if (other < 0) continue;
    return `"${topic}" has [${texts[0]}] in ${silent[0]![0]}, but [${texts[other]}] in ${silent[other]![0]}`;
  }
  return null;
}

/** Without a `host`, all runs are without a broker. */
export const judgeDisorder = (host: Host | null): Judge => (trial) =>
  outcomesOf(trial, host).then((outcomes) => disagreementOf(trial, outcomes), messageOf);
