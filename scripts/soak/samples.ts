/** Measures the resources of the nodes and of this process, and finds those that grow with the rounds. Needs Linux. */

import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { sum } from "../../src/common/core/collections/lists.ts";
import type { BrokerProcess } from "../../tests/harness/broker.ts";
import { until } from "../../tests/harness/eventually.ts";
import { cpuSeconds } from "../bench/peers/process.ts";

const MIB = 1024 * 1024;
const IDLE_SECONDS = 5;
/** Omits the series per API. The protocol bounds them, and a node gains some when it first takes over a role. */
const NAMED_SERIES = /^\w(?!.*[{,]api=")/gm;

/** The figures, with the growth that lazily loaded modules, bounded caches and pending deletions can explain. */
const TOLERANCES = {
  "heap, MiB": 3,
  "anonymous, MiB": 60,
  "descriptors": 60,
  "files": 300,
  "series": 60,
  "idle CPU, %": 10,
  "client heap, MiB": 2,
  "client descriptors": 10,
};

/** The figures of the nodes are sums over all nodes. */
export type Sample = Record<keyof typeof TOLERANCES, number>;

export async function takeSample(nodes: readonly BrokerProcess[], probeDirectory: string): Promise<Sample> {
  const total = async (measure: (node: BrokerProcess) => number | Promise<number>) =>
    sum(await Promise.all(nodes.map(measure)));
  const pids = nodes.map(({ pid }) => pid);
  const cpuBefore = cpuSeconds(pids);
  await sleep(IDLE_SECONDS * 1000);
  const idleCpu = cpuSeconds(pids) - cpuBefore;
  (globalThis as unknown as { gc(): void }).gc();
  const { heapUsed } = process.memoryUsage();
  return {
    "heap, MiB": await total((node) => heapBytes(node, probeDirectory)) / MIB,
    "anonymous, MiB":
      await total(({ pid }) =>
        Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1])
      ) / 1024,
    "descriptors": await total(({ pid }) => readdirSync(`/proc/${pid}/fd`).length),
    "files": await total(({ dataDir }) => fileCount(dataDir)),
    "series": await total(async ({ httpUrl }) =>
      (await (await fetch(`${httpUrl}/metrics`)).text()).match(NAMED_SERIES)!.length
    ),
    "idle CPU, %": 100 * idleCpu / IDLE_SECONDS,
    "client heap, MiB": heapUsed / MIB,
    "client descriptors": readdirSync("/proc/self/fd").length,
  };
}

/**
 * Compares the lowest values in the last two fifths of the samples. The others are the warm-up, which must last an
 * hour, because the history of the dashboard fills for that long.
 */
export function growingFigures(samples: readonly Sample[]): string[] {
  const fifth = Math.ceil(samples.length / 5);
  const lowest = (name: keyof Sample, part: readonly Sample[]) =>
    Math.min(...part.map((sample) => sample[name]));
  return (Object.keys(TOLERANCES) as (keyof Sample)[]).filter((name) =>
    lowest(name, samples.slice(-fifth)) - lowest(name, samples.slice(-2 * fifth, -fifth)) > TOLERANCES[name]
  );
}

async function heapBytes(node: BrokerProcess, probeDirectory: string): Promise<number> {
  const path = `${probeDirectory}/${node.pid}`;
  rmSync(path, { force: true });
  node.signal("SIGUSR2");
  await until(() => existsSync(path), "the heap probe");
  return Number(readFileSync(path, "utf8"));
}

function fileCount(directory: string): number {
  try {
    return sum(
      readdirSync(directory, { withFileTypes: true }).map((entry) =>
        entry.isDirectory() ? fileCount(`${directory}/${entry.name}`) : 1
      ),
    );
  } catch (error) {
    // The node has just removed the directory.
    if (!existsSync(directory)) return 0;
    throw error;
  }
}
