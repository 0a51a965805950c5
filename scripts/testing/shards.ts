/** Divides the test files into shards. The files of a shard share one process, which loads the sources once. */

import { dirname } from "node:path";
import { expectedSeconds } from "./test_times.ts";

/** Test files that run in one process. */
export interface Shard {
  readonly name: string;
  readonly files: readonly string[];
  /** False if the tests mostly wait for other processes and for timers. Only such tests use installed clients. */
  readonly isCpuBound: boolean;
  /** The expected duration. */
  readonly seconds: number;
}

const CPU_BOUND = /^tests\/(fuzz|golden|scenarios|transcripts|unit\/((common|engine|tools)\/)?\w+)\//;

/** These fuzzers wait for a running broker, unlike the others in their directory. */
const BROKER_FUZZERS = ["tests/fuzz/broker_test.ts", "tests/fuzz/request_limits_test.ts"];

/** Files that need a process of their own. */
const ISOLATED = [
  ...BROKER_FUZZERS,
  // It compares the classes of values, and fails after other stream tests have run in its process.
  "tests/unit/stream/test_stream_test.ts",
  // It has an `afterEach` hook, which Deno would apply to all files of the process.
  "tests/interop/console/sluice_test.ts",
];

function isCpuBound(path: string): boolean {
  return CPU_BOUND.test(path) && !BROKER_FUZZERS.includes(path);
}

function groupOf(path: string): string {
  if (ISOLATED.includes(path)) return path;
  return CPU_BOUND.exec(path)?.[0].slice(0, -1) ?? dirname(path);
}

/** Directories with slow tests are split, because one long shard would still run when all others are done. */
function maxFilesOf(group: string): number {
  if (group === "tests/scenarios") return 14;
  return /^tests\/(integration|interop)\b/.test(group) ? 7 : Infinity;
}

/** Returns the shards of some test files. The parts of a directory get about the same duration. */
export function shardsOf(paths: readonly string[], secondsOf = expectedSeconds): Shard[] {
  return [...Map.groupBy(paths, groupOf)].flatMap(([group, files]) => {
    const count = Math.max(1, Math.ceil(files.length / maxFilesOf(group)));
    const parts = Array.from({ length: count }, () => ({ files: [] as string[], seconds: 0 }));
    for (const file of files.toSorted((one, other) => secondsOf(other) - secondsOf(one))) {
      const shortest = parts.reduce((best, part) => part.seconds < best.seconds ? part : best);
      shortest.files.push(file);
      shortest.seconds += secondsOf(file);
    }
    return parts.filter((part) => part.files.length > 0).map((part, index) => ({
      name: count === 1 ? group : `${group} (part ${index + 1})`,
      files: part.files.toSorted(),
      isCpuBound: isCpuBound(files[0]!),
      seconds: part.seconds,
    }));
  });
}

/** Sorts shards by their expected duration, so that a run ends with short ones. */
export function longestFirst<S extends Shard>(shards: readonly S[]): S[] {
  return shards.toSorted((one, other) => other.seconds - one.seconds);
}

/** One of several CI jobs that divide the shards among them. `number` starts at 1. */
export interface Job {
  readonly number: number;
  readonly count: number;
}

/** Parses a job such as `2/3`. */
export function parseJob(text: string): Job {
  const [, number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (number < 1 || number > count) throw new Error(`invalid job "${text}"; expected a value such as 2/3`);
  return { number, count };
}

/** Returns the shards of one job. Sorted shards are dealt in turn, so all jobs take about the same time. */
export function shardsOfJob<S extends Shard>(sorted: readonly S[], { number, count }: Job): S[] {
  return sorted.filter((_, index) => index % count === number - 1);
}

/** Returns the arguments with which `deno test` runs a shard. */
export function argumentsOf({ files }: Pick<Shard, "files">): readonly string[] {
  return files.length === 1 ? files : ["tests/harness/together.ts", "--", ...files];
}
