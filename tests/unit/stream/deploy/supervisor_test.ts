/** A deployed application starts again after it has ended, and its broker learns why. */

import assert from "node:assert/strict";
import type { ChildSignal } from "../../../../src/common/platform/process.ts";
import {
  ApplicationSupervisor,
  type ApplicationWord,
  WORD_MARK,
} from "../../../../src/stream/deploy/supervisor.ts";
import type { Application, InstanceStatus } from "../../../../src/client/stream_applications.ts";
import { until } from "../../../harness/eventually.ts";

const application: Application = {
  name: "a",
  text: "",
  flags: {},
  version: 7,
  deployedBy: null,
  deployedMs: 0,
  isPaused: false,
  instances: new Map(),
};

/** A supervisor whose processes and pauses end when the test says so. */
class SupervisorWorld {
  readonly statuses: InstanceStatus[] = [];
  readonly lines: string[] = [];
  readonly signals: ChildSignal[] = [];
  readonly pausesMs: number[] = [];
  starts = 0;
  print: (line: string) => void = () => {};
  end: (code: number) => void = () => {};
  endPause: () => void = () => {};
  readonly supervisor = new ApplicationSupervisor(application, {
    platform: {
      clock: { wallMs: () => 0, monotonicMs: () => 0 },
      random: { next: () => 0.5, below: () => 0, bytes: (length) => new Uint8Array(length) },
      timers: {
        after: (delayMs, task) => {
          this.pausesMs.push(delayMs);
          this.endPause = task;
          return { cancel() {} };
        },
        sleep: () => Promise.resolve(),
        yield: () => Promise.resolve(),
      },
    },
    start: (_, onLine) => {
      const { promise, resolve } = Promise.withResolvers<number>();
      this.starts++;
      this.print = onLine;
      this.end = resolve;
      return Promise.resolve({ ended: promise, signal: (signal) => void this.signals.push(signal) });
    },
    onStatus: (status) => this.statuses.push(status),
    onLine: (line) => this.lines.push(line),
  });

  say(word: ApplicationWord): void {
    this.print(WORD_MARK + JSON.stringify(word));
  }
}

Deno.test("the supervisor restarts a failed application with doubling backoff, and reports the reason for the failure", async () => {
  const world = new SupervisorWorld();
  world.say({ tasks: ["0_1"] });
  world.print("hello");
  world.say({ failure: "no luck" });
  world.end(1);
  await until(() => world.pausesMs.length === 1, "the pause");
  assert.deepEqual(world.statuses, [
    { state: "starting", reason: null, lastError: null, tasks: [], version: 7 },
    { state: "running", reason: null, lastError: null, tasks: ["0_1"], version: 7 },
    { state: "failing", reason: "no luck", lastError: "no luck", tasks: [], version: 7 },
  ]);
  assert.deepEqual(world.lines, ["hello", "error: a: no luck"]);
  for (const code of [137, 137]) {
    world.endPause();
    const { starts, pausesMs } = world;
    await until(() => world.starts === starts + 1, "the next start");
    const pauses = pausesMs.length;
    world.end(code);
    await until(() => pausesMs.length === pauses + 1, "the next pause");
  }
  assert.deepEqual(world.pausesMs, [1_000, 2_000, 4_000]);
  assert.equal(world.statuses.at(-1)!.reason, "it exited with code 137");
  world.endPause();
  await until(() => world.starts === 4, "the last start");
  world.say({ tasks: ["0_1"] });
  const { state, reason, lastError } = world.statuses.at(-1)!;
  assert.deepEqual([state, reason, lastError], ["running", null, "it exited with code 137"]);
  const stopped = world.supervisor.stop();
  world.end(0);
  await stopped;
});

Deno.test("stopping an application sends SIGTERM, then SIGKILL if the process does not exit, and does not restart it", async () => {
  const world = new SupervisorWorld();
  await until(() => world.starts === 1, "the start");
  const stopped = world.supervisor.stop();
  assert.deepEqual(world.signals, ["SIGTERM"]);
  world.endPause();
  assert.deepEqual(world.signals, ["SIGTERM", "SIGKILL"]);
  world.end(137);
  await stopped;
  assert.equal(world.starts, 1);
  assert.deepEqual(world.statuses.map(({ state }) => state), ["starting"]);
});

Deno.test("output that looks like a malformed supervisor message does not break the supervisor", async () => {
  const world = new SupervisorWorld();
  for (const text of ["", "{", "null", "[]", '{"tasks":1}']) world.print(WORD_MARK + text);
  world.end(1);
  await until(() => world.statuses.length === 2, "its end");
  await world.supervisor.stop();
});

Deno.test("an application's flood of output loses neither its warnings nor the stack trace of its crash", async () => {
  const world = new SupervisorWorld();
  for (let count = 0; count < 2_000; count++) world.print("hello");
  world.say({ warning: "a record is dropped" });
  world.print("Error: no luck");
  world.end(1);
  await until(() => world.statuses.at(-1)!.state === "failing", "the crash");
  assert.deepEqual(world.lines.filter((line) => line !== "hello"), [
    "a record is dropped",
    "951 lines were dropped",
    "Error: no luck",
    "error: a: it exited with code 1",
  ]);
  await world.supervisor.stop();
});
