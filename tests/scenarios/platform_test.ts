/** The conformance suite against the simulated platform, in virtual time. */

import assert from "node:assert/strict";
import { Prng } from "../simulator/prng.ts";
import { Machine } from "../simulator/machine.ts";
import { Fabric } from "../simulator/network/fabric.ts";
import { Scheduler } from "../simulator/scheduler.ts";
import { Transcript } from "../simulator/transcript.ts";
import type { Case, Subject } from "../conformance/case.ts";
import { suite } from "../conformance/cases.ts";
import { seeds } from "../harness/sample.ts";

const turn = () => new Promise<void>((resolve) => setImmediate(resolve));
const HOST = "10.0.0.1";
const SILENT_HOST = "10.0.0.2";
/** No rule takes longer, in virtual microseconds. */
const TIMEOUT_US = 600e6;

async function runInVirtualTime(rule: Case, seed: number): Promise<void> {
  const prng = new Prng(seed);
  const scheduler = new Scheduler({ turn, onUncaught() {} }, new Transcript(200));
  const fabric = new Fabric(scheduler, prng.fork());
  const clock = { driftPpm: prng.below(400) - 200, wallMs: 1_760_000_000_000, monotonicMs: prng.below(1e6) };
  const makesCalls = rule.needs === "sendsFiles" || rule.needs === "readsNow" || prng.chance(0.5);
  const isSmall = rule.needs === "smallDirectory";
  const machine = new Machine({
    host: HOST,
    scheduler,
    fabric,
    prng: prng.fork(),
    clock,
    diskBytes: isSmall ? 262_144 : 2 ** 40,
    makesCalls,
  });
  fabric.addHost(SILENT_HOST).powered = false;
  const { platform } = machine.boot();
  platform.disk.makeDirectory("/test");
  await Promise.all([platform.disk.syncDirectory("/"), scheduler.run(1e6)]);
  const subject: Subject = {
    platform,
    directory: "/test",
    host: HOST,
    silentAddress: { host: SILENT_HOST, port: 9092 },
    smallDirectory: "/test",
    ...(makesCalls ? { sendsFiles: true, readsNow: true } : {}),
    crash: () => {
      machine.crash("power");
      return machine.boot().platform.disk;
    },
  };
  let outcome: { readonly error?: unknown } | null = null;
  const running = (async () => await rule.run(subject))();
  running.then(() => outcome = {}, (error: unknown) => outcome = { error });
  await scheduler.run(scheduler.nowUs + TIMEOUT_US, () => outcome !== null);
  assert(outcome !== null, `nothing is left to happen, and the rule has not ended:\n${lines(scheduler)}`);
  const { error } = outcome as { readonly error?: unknown };
  if (error !== undefined) throw error;
}

function lines(scheduler: Scheduler): string {
  return scheduler.transcript.lines().join("\n");
}

// A simulated platform has neither HTTP nor TLS: what is reached over them is no part of a simulation.
const { http: _noHttp, tls: _noTls, ...simulated } = suite;

for (const [part, rules] of Object.entries(simulated)) {
  for (const rule of rules) {
    Deno.test(`simulated, ${part}: ${rule.name}`, async () => {
      // What a crash leaves, and how long everything takes, depends on the seed.
      const counts = rule.needs === "crash" ? { gate: 20, long: 40 } : { gate: 1, long: 4 };
      for (const seed of seeds(counts)) await runInVirtualTime(rule, seed);
    });
  }
}
