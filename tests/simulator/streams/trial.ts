/**
 * A trial is a generated application, its input and a schedule. It must have the results of the model, or a note on
 * order.
 */

import { PARTITIONER_NAMES, type PartitionerName } from "../../../src/client/partitioner.ts";
import type { Assumptions } from "../../../src/stream/graph/proof/notes.ts";
import { Prng } from "../prng.ts";
import type { Event } from "./model/events.ts";
import { type InputRecord, runModel } from "./model/model.ts";
import {
  declareTree,
  generateTree,
  hasOneAnswer,
  isModelled,
  KEYS,
  nodesOf,
  smallerTrees,
  textOf,
  toleratesLateness,
  topicOf,
  type Tree,
  writesTable,
} from "./applications.ts";
import { BEGINNING_MS } from "../machine_time.ts";

export interface Schedule {
  readonly partitions: number;
  /** The client whose hash places the keys of the input. */
  readonly hash: PartitionerName;
  readonly instances: number;
  /** The share of the input that is imported, one topic after the other, before the application starts. */
  readonly backlog: number;
  /**
   * How often an instance is killed or stopped at a random time. It starts again without its stores, as on an empty
   * machine. Unless this is 0, all instances are also killed after the first commit that has skipped a sorted record.
   */
  readonly kills: number;
  /** Whether each fetch brings only one batch of a partition. */
  readonly hasSmallFetches: boolean;
  /** A short interval lets tasks commit in the middle of a backlog, which takes little virtual time. */
  readonly commitIntervalMs: number;
}

export interface Trial {
  readonly seed: number;
  readonly tree: Tree;
  /** In the order of time, except that a record may be followed by others of its partition that are not newer. */
  readonly input: readonly InputRecord[];
  readonly schedule: Schedule;
  /** Set for input in any order; see disorder_trial.ts. */
  readonly unitMs?: number;
}

export type Written = Pick<Event, "key" | "value">;

/** The records of each topic that a run has written. Those that failed are in the topic "failed". */
export type Results = ReadonlyMap<string, readonly Written[]>;

export interface Outcome {
  readonly results: Results;
  /** The notes on order and the warnings of the run, including those of late records. */
  readonly warnings: readonly string[];
}

export const WEEK_MS = 604_800_000;

export const sourcesOf = (tree: Tree): Tree[] => nodesOf(tree).filter(({ inputs }) => inputs.length === 0);

export const extractsTime = ({ operator }: Tree): boolean => operator.startsWith("timed");

export function sinksOf(tree: Tree): string[] {
  const sides = nodesOf(tree).filter(({ operator }) => operator === "alsoWrite");
  return ["out", "failed", ...sides.map(({ salt }) => `side${salt}`)];
}

export function generateTrial(seed: number): Trial {
  const prng = new Prng(seed);
  const tree = generateTree(prng);
  let time = BEGINNING_MS - prng.pick([60_000, WEEK_MS]);
  const input: InputRecord[] = KEYS.slice(1).map((key) => ({
    topic: "global",
    key,
    value: `g${key}`,
    time: time++,
  }));
  for (let left = 20 + prng.below(60); left > 0; left--) {
    const source = prng.pick(sourcesOf(tree));
    time += 1 + prng.below(prng.chance(0.1) ? 200 : 20);
    // A tombstone has no value from which its time could be extracted.
    const value = !extractsTime(source) && prng.chance(0.15) ? null : `${time}`;
    input.push({ topic: topicOf(source), key: prng.pick(KEYS), value, time });
  }
  const schedule = {
    partitions: 1 + prng.below(6),
    instances: 1 + prng.below(2),
    backlog: prng.pick([0, 0.5, 0.5, 1, 1]),
    kills: prng.pick([0, 1, 2]),
    hasSmallFetches: prng.chance(0.5),
  };
  const all = prng.chance(0.4) ? withoutOlderTwinsOfFailures(withTwins(input, tree, prng), tree) : input;
  const commitIntervalMs = prng.pick([100, 100, 10]);
  // An application writes the user's topics with Java's hash.
  const hash = passedTopicsOf(tree).length > 0 ? "java" : prng.pick(PARTITIONER_NAMES);
  return { seed, tree, input: all, schedule: { ...schedule, commitIntervalMs, hash } };
}

/** Lets some records be followed by others with their topic and key, and with the same time or an earlier one. */
function withTwins(input: readonly InputRecord[], tree: Tree, prng: Prng): InputRecord[] {
  const mayGoBack = toleratesLateness(tree);
  return input.flatMap((record) => {
    const count = record.topic !== "global" && prng.chance(0.3) ? 1 + prng.below(3) : 0;
    const twins = Array.from({ length: count }, (_, index) => {
      const time = record.time - (mayGoBack && prng.chance(0.5) ? prng.below(100) : 0);
      return { ...record, time, value: `${time}x${record.time % 1_000}x${index}` };
    });
    return [record, ...twins];
  });
}

/**
 * A failed record is undone, including its effect on time, so that a bad timestamp does no harm. An older record behind
 * it is then simply out of order, and has no single right result.
 */
function withoutOlderTwinsOfFailures(input: readonly InputRecord[], tree: Tree): InputRecord[] {
  const failed = new Set(runModel((sources) => declareTree(tree, sources), input).failed.map(lineOf));
  let newest = input[0]!;
  return input.filter((record) => {
    if (record.time > newest.time) newest = record;
    return record.time === newest.time || !failed.has(lineOf(newest));
  });
}

const hasNonIncreasingTimes = (input: readonly InputRecord[]): boolean =>
  input.some(({ time }, index) => index > 0 && time <= input[index - 1]!.time);

/** In a backlog, a global table is loaded first, so a row that follows other input overtakes that input. */
const updatesGlobalTable = (input: readonly InputRecord[]): boolean =>
  input.some(({ topic }, index) => topic === "global" && index > 0 && input[index - 1]!.topic !== "global");

/** What is true of a trial's input and functions, and no more, so that few applications are excused by a note. */
export function assumptionsOf({ tree, input, unitMs }: Trial, partitions: number): Assumptions {
  const isDisordered = hasNonIncreasingTimes(input) || updatesGlobalTable(input) ||
    input.some(({ value }) => value === null) && sourcesOf(tree).some(extractsTime);
  return {
    partitionsOf: () => partitions,
    hasNonIncreasingTimes: hasNonIncreasingTimes(input),
    hasDisorder: unitMs !== undefined && isDisordered,
    hasAnyCode: nodesOf(tree).some(({ operator }) => operator === "sharedRows" || operator === "timer"),
  };
}

export const lineOf = ({ key, value }: Written) => `${key} ${value}`;

export function lastRows<W extends Written>(records: readonly W[]): W[] {
  return [...new Map(records.map((one) => [one.key, one])).values()].filter(({ value }) => value !== null);
}

/** The topics of the user that the application writes and reads. */
export const passedTopicsOf = (tree: Tree): string[] =>
  nodesOf(tree).filter(({ operator }) => operator === "through").map(({ salt }) => `mid${salt}`);

const isOfResults = (warning: string): boolean => warning.startsWith("the results of ");

/** Returns the sink of a warning that doubts only the order of its records. */
export const unorderedSinkOf = (warning: string): string | undefined =>
  /^the results of to\("(out|side\d+)"\).*needs the records of each key/.exec(warning)?.[1];

/** Returns a key whose records are in another order than in `right`, which may have more. */
function misorderedKey(written: readonly Written[], right: readonly Written[]): string | null | undefined {
  const rest = Map.groupBy(right, ({ key }) => key);
  return written.find((one) => {
    const later = rest.get(one.key)!;
    return later.splice(0, later.findIndex((other) => lineOf(other) === lineOf(one)) + 1).length === 0;
  })?.key;
}

/** Returns how `results` differ from those of the model in a way that no warning has told; null if they do not. */
export function differenceOf({ tree, input }: Trial, { results, warnings }: Outcome): string | null {
  const unordered = warnings.filter(isOfResults).map(unorderedSinkOf);
  if (unordered.includes(undefined)) {
    const isOfTwins = hasNonIncreasingTimes(input) &&
      warnings.some((one) => one.includes("non-increasing timestamps"));
    return hasOneAnswer(tree) && !isOfTwins
      ? `a program with one right answer is warned: ${warnings.filter(isOfResults)}`
      : null;
  }
  const { written, failed } = runModel((sources) => declareTree(tree, sources), input);
  for (const topic of sinksOf(tree)) {
    const isTable = topic === "out" && writesTable(tree);
    const counted = <W extends Written>(all: readonly W[]) => isTable ? lastRows(all) : all;
    const right: readonly (Written & Partial<Event>)[] = topic === "failed" ? failed : written.get(topic)!;
    const extra = counted(results.get(topic) ?? []).map(lineOf);
    const missing = counted(right).toSorted((one, other) =>
      Number(!!one.isOptional) - Number(!!other.isOptional)
    )
      .filter((one) => {
        const index = extra.indexOf(lineOf(one));
        if (index >= 0) extra.splice(index, 1);
        return index < 0 && !one.isOptional;
      }).map(lineOf);
    if (missing.length + extra.length > 0) {
      return `"${topic}" lacks [${missing}] and must not have [${extra}]`;
    }
    if (isTable || topic === "failed" || unordered.includes(topic)) continue;
    const key = misorderedKey(results.get(topic) ?? [], right);
    if (key !== undefined) return `"${topic}" has the records of key ${key} in another order`;
  }
  return null;
}

/** Runs a trial, and resolves with what is wrong; null if nothing is. */
export type Judge = (trial: Trial) => Promise<string | null>;

function* smallerTrials(trial: Trial): Generator<Trial> {
  const { tree, input, schedule } = trial;
  for (const smaller of smallerTrees(tree)) if (isModelled(smaller)) yield { ...trial, tree: smaller };
  const plain: Schedule = {
    partitions: 1,
    hash: "java",
    instances: 1,
    backlog: 1,
    kills: 0,
    hasSmallFetches: false,
    commitIntervalMs: 100,
  };
  for (const [name, value] of Object.entries(plain)) {
    if (schedule[name as keyof Schedule] !== value) {
      yield { ...trial, schedule: { ...schedule, [name]: value } };
    }
  }
  for (let size = input.length >> 1; size >= 1; size >>= 1) {
    for (let from = 0; from < input.length; from += size) {
      yield { ...trial, input: input.toSpliced(from, size) };
    }
  }
}

/** Returns a report of a failed trial, made as small as `maxRuns` more runs can make it. */
export async function shrunk(failed: Trial, problem: string, judge: Judge, maxRuns = 150): Promise<string> {
  let trial = failed;
  for (let isSmaller = true; isSmaller;) {
    isSmaller = false;
    for (const smaller of smallerTrials(trial)) {
      const found = maxRuns-- > 0 ? await judge(smaller) : null;
      if (found === null) continue;
      [trial, problem, isSmaller] = [smaller, found, true];
      break;
    }
  }
  return [
    `seed ${trial.seed}: ${problem}`,
    textOf(trial.tree),
    JSON.stringify(trial.schedule),
    ...trial.input.map(({ topic, key, value, time }) => `${time} ${topic} ${key} ${value}`),
  ].join("\n  ");
}
