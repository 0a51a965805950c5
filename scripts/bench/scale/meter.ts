/** Measures the CPU time and the longest stall of the nodes' serving threads. It needs Linux. */

import { sum } from "../../../src/common/core/collections/lists.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import type { BrokerProcess } from "../../../tests/harness/broker.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { sleep } from "../peers/process.ts";

const PROBE_MS = 3;
/** The cheapest run counts, because others include JIT compilation or the nodes' periodic work. */
const SHORT_RUNS = 5;

/** One run of a workload, after its preparation. */
export interface Run {
  /** The measured part. It may return a remark, such as an error code. */
  act(): Promise<string | void>;
  /** The nodes to measure, if they are not the cluster's. */
  readonly nodes?: readonly BrokerProcess[];
  cleanUp?(): Promise<unknown>;
}

export interface Workload {
  readonly name: string;
  /** A long workload needs no repetition to warm up. */
  readonly isLong?: boolean;
  prepare(): Run | Promise<Run>;
}

export interface Measured {
  readonly cpuMs: number;
  readonly stallMs: number | null;
  readonly remark: string;
}

function cpuMsOf({ pid }: BrokerProcess): number {
  return Number(Deno.readTextFileSync(`/proc/${pid}/task/${pid}/schedstat`).split(" ")[0]) / 1e6;
}

/** The probes for stalls cost CPU time themselves, so they get a run of their own. */
export async function measure(
  workload: Workload,
  { nodes: all, findsStalls }: { readonly nodes: readonly BrokerProcess[]; readonly findsStalls: boolean },
): Promise<Measured> {
  const runOnce = async (isProbed: boolean) => {
    const { act, cleanUp, nodes = all } = await workload.prepare();
    const stop = new AbortController();
    const probes = await Promise.all(
      (isProbed ? nodes : []).map(({ address }) => WireClient.connect(address)),
    );
    try {
      const beganMs = sum(nodes.map(cpuMsOf));
      const [stalls, remark] = await Promise.all([
        Promise.all(
          probes.map((probe, index) => longestStall(nodes[index]!, { probe, stopped: stop.signal })),
        ),
        act().finally(() => stop.abort()),
      ]);
      return {
        cpuMs: sum(nodes.map(cpuMsOf)) - beganMs,
        stallMs: Math.max(0, ...stalls),
        remark: remark ?? "",
      };
    } finally {
      await cleanUp?.();
    }
  };
  const runs: Measured[] = [];
  while (runs.length < (workload.isLong ? 1 : SHORT_RUNS)) runs.push(await runOnce(false));
  const stallMs = findsStalls ? (await runOnce(true)).stallMs : null;
  return { cpuMs: Math.min(...runs.map(({ cpuMs }) => cpuMs)), stallMs, remark: runs.at(-1)!.remark };
}

/** The most CPU time that a node uses while a small request waits. Time that other processes take does not count. */
async function longestStall(
  node: BrokerProcess,
  options: { readonly probe: WireClient; readonly stopped: AbortSignal },
): Promise<number> {
  using probe = options.probe;
  let longestMs = 0;
  while (!options.stopped.aborted) {
    let isWaiting = true;
    const response = probe.send(apiVersions, 0, {}).finally(() => isWaiting = false);
    await Promise.race([response, sleep(0)]);
    const beganMs = cpuMsOf(node);
    for (let nowMs = beganMs; isWaiting; await sleep(PROBE_MS)) {
      // The earlier reading counts, because the response may have arrived since then.
      longestMs = Math.max(longestMs, nowMs - beganMs);
      nowMs = cpuMsOf(node);
    }
    await sleep(PROBE_MS);
  }
  return longestMs;
}
