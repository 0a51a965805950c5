/** Counts what running nodes do: requests, system calls and allocations. */

import { runClient, sleep, unlessGone } from "../peers/process.ts";
import type { Servers } from "./servers.ts";

export type Counts = ReadonlyMap<string, number>;

/** The requests that are listed by name. Forward is a follower's acknowledgement. */
const APIS = ["Produce", "Fetch", "Forward", "Heartbeat", "OffsetCommit"];
const SYSTEM_CALLS: Readonly<Record<string, readonly string[]>> = {
  "socket reads": ["recvfrom"],
  "socket writes": ["sendto", "sendfile64"],
  "other reads": ["read", "pread64"],
  "other writes": ["write", "pwrite64", "writev", "pwritev"],
  "epoll waits": ["epoll_pwait", "epoll_pwait2"],
  "futex": ["futex"],
};
const PROBE_TIMEOUT_MS = 120_000;

/** The requests that the nodes have received so far, from clients and from each other. */
export async function requestCounts({ metricsPorts }: Servers): Promise<Counts> {
  const counts = new Map(["requests", ...APIS.map((api) => `- ${api}`)].map((name) => [name, 0]));
  for (const port of metricsPorts) {
    const page = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    for (const [, api, count] of page.matchAll(/^sluice_requests_total\{api="(\w+)"\} (\S+)$/gm)) {
      for (const name of ["requests", `- ${api}`]) {
        if (counts.has(name)) counts.set(name, counts.get(name)! + Number(count));
      }
    }
  }
  return counts;
}

/** The system calls per second of all threads. Needs `perf`, and the permission to use tracepoints. */
export async function systemCallRates({ pids }: Servers, seconds: number): Promise<Counts> {
  const groups = new Map([
    ["system calls", ["raw_syscalls:sys_enter"]],
    ...Object.entries(SYSTEM_CALLS).map(([name, calls]): [string, string[]] => [
      `- ${name}`,
      calls.map((call) => `syscalls:sys_enter_${call}`),
    ]),
  ]);
  const events = [...groups.values()].flat().join(",");
  const words = [
    "stat",
    "-x,",
    "--log-fd",
    "1",
    "-e",
    events,
    "-p",
    pids.join(","),
    "--",
    "sleep",
    `${seconds}`,
  ];
  const lines = (await runClient("perf", words, { timeoutMs: (seconds + 60) * 1000 })).split("\n");
  const countOf = (event: string) => Number(lines.find((line) => line.includes(`,${event},`))?.split(",")[0]);
  return new Map(
    [...groups].map(([name, own]) => [name, own.reduce((sum, one) => sum + countOf(one), 0) / seconds]),
  );
}

/** Makes the Bun processes that start from now on load the allocation probe. */
export function installAllocationProbe(reports: string): void {
  Deno.env.set("BUN_OPTIONS", `--preload=${import.meta.dirname}/allocation_probe.mjs`);
  Deno.env.set("ALLOCATION_REPORTS", reports);
}

/** The objects that the nodes allocate per second; NaN if a collection has disturbed every window of a node. */
export async function allocationRate({ pids }: Servers, reports: string): Promise<number> {
  let rate = 0;
  for (const pid of pids) {
    Deno.kill(pid, "SIGUSR2");
    const report = () => unlessGone(() => Deno.readTextFileSync(`${reports}/${pid}`));
    for (const endMs = performance.now() + PROBE_TIMEOUT_MS; report() === undefined; await sleep(100)) {
      if (performance.now() > endMs) throw new Error(`process ${pid} has not reported; is it a Bun build?`);
    }
    const { objects, seconds } = JSON.parse(report()!);
    rate += objects / seconds;
  }
  return rate;
}
