/** The helpers of the sandbox: who gets one, and what happens when they end or do not start. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/utf8.ts";
import { currentPlatform } from "../../../../src/common/platform/adapters/current.ts";
import type { ChildProcess } from "../../../../src/common/platform/process.ts";
import { Sandbox } from "../../../../src/tools/registry/sandbox/sandbox.ts";
import { SandboxedSchema } from "../../../../src/tools/registry/sandbox/sandboxed_schema.ts";
import { outcomesOf } from "../../../../src/tools/registry/sandbox/record_jobs.ts";
import { costlyRecords } from "./costly_records.ts";
import { sandboxInProcess } from "./sandbox_in_process.ts";

const platform = await currentPlatform();

/** A sandbox whose limit of time is never reached. The test ends the idle time of helpers. */
function watched(start = platform.startHelper!) {
  const children: ChildProcess[] = [];
  const idleTasks = new Set<() => void>();
  const after = (delayMs: number, task: () => void) =>
    delayMs === 30_000 && idleTasks.add(task)
      ? { cancel: () => idleTasks.delete(task) }
      : platform.timers.after(delayMs, task);
  const startHelper = (args: readonly string[]) => children[children.push(start(args)) - 1]!;
  const limits = { maxMs: 3_600_000, maxMemoryBytes: 2 ** 30 };
  const sandbox = new Sandbox({
    platform: { ...platform, timers: { after, yield: () => platform.timers.yield() }, startHelper },
    limits,
  });
  const parse = async () =>
    (await new SandboxedSchema({ type: "AVRO", text: ` "int"`, references: [] }, sandbox).facts()).canonical;
  return { sandbox, children, idleTasks, parse, [Symbol.dispose]: () => sandbox.close() };
}

Deno.test("sandbox: a helper starts on first use, exits when idle, and is replaced if it is killed", async () => {
  using world = watched();
  const { children, idleTasks, parse } = world;
  assert.equal(children.length, 0);
  assert.deepEqual([await parse(), await parse(), children.length], [`"int"`, `"int"`, 1]);
  children[0]!.signal("SIGKILL");
  await children[0]!.ended;
  assert.deepEqual([await parse(), children.length], [`"int"`, 2]);
  for (const task of idleTasks) task();
  await children[1]!.ended;
  assert.equal(await parse(), `"int"`);
});

Deno.test("sandbox: non-terminating jobs of one client leave a helper free for other clients, and fail when the sandbox stops", async () => {
  using world = watched();
  const { schemaType: type, schema: text, data } = costlyRecords["a JSON Schema that doubles allOf 60 times"];
  const schema = new SandboxedSchema({ type, text, references: [] }, world.sandbox);
  await schema.facts();
  const work = { task: { kind: "inspect", checksData: true }, party: "offender" } as const;
  const endless = Promise.allSettled(
    Array.from({ length: 5 }, () => outcomesOf([{ schema, bytes: data() }], work).next()),
  );
  await platform.timers.yield();
  assert.deepEqual([await world.parse(), world.children.length], [`"int"`, 3]);
  world.sandbox.close();
  for (const one of await endless) {
    assert.match(one.status === "rejected" ? one.reason.message : "", /was stopped/);
  }
  await Promise.all(world.children.map(({ ended }) => ended));
});

Deno.test("sandbox: a job fails with the reason if the helper process cannot start or has a different version", async () => {
  const printing = (text: string): ChildProcess["stdout"] => {
    let rest = encodeUtf8(text);
    return {
      read(target) {
        const part = rest.subarray(0, target.length);
        target.set(part);
        rest = rest.subarray(part.length);
        return Promise.resolve(part.length);
      },
    };
  };
  const fake = (stdout: string, stderr: string) => (): ChildProcess => ({
    pid: 0,
    stdout: printing(stdout),
    stderr: printing(stderr),
    ended: Promise.resolve(2),
    write: () => Promise.resolve(),
    signal: () => {},
  });
  for (
    const [start, reason] of [
      [fake("", "not a command\n"), /exited with code 2: not a command$/],
      [fake("sluice 99.0.0 schema helper 1\n", ""), /runs a different version/],
      [() => assert.fail("no such file"), /cannot start: no such file/],
    ] as const
  ) {
    using world = watched(start);
    await assert.rejects(world.parse(), reason);
  }
});

Deno.test("an Avro compatibility check that overflows the stack fails with a 'nested too deeply' error", async () => {
  const chain = Array.from({ length: 20_000 }, (_, at) => ({
    type: "record",
    name: `R${at}`,
    fields: [{ name: "a", type: at === 0 ? "int" : `R${at - 1}` }],
  }));
  const sandbox = sandboxInProcess();
  const schemaOf = (types: unknown) =>
    new SandboxedSchema(
      { type: "AVRO", text: '"R19999"', references: [["chain", JSON.stringify(types)]] },
      sandbox,
    );
  await assert.rejects(schemaOf(chain).incompatibilitiesWith(schemaOf(chain)), /nested too deeply/);
});
