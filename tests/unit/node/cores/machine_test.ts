/** The brokers of a machine while their number changes, with processes that only say what brokers say. */

import assert from "node:assert/strict";
import { Machine } from "../../../../src/node/cores/machine.ts";
import { MEMBER_VARIABLE } from "../../../../src/node/cores/member_settings.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { DiskError } from "../../../../src/common/platform/disk.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import type { ChildProcess } from "../../../../src/common/platform/process.ts";
import { temporaryDirectory } from "../../../harness/broker.ts";
import { becomes } from "../../../harness/eventually.ts";
import { FakeProcess } from "../../cli/fake_process.ts";

class FakeBroker implements ChildProcess {
  readonly pid = 1;
  readonly core: number;
  readonly words: string[] = [];
  readonly #end = Promise.withResolvers<number>();
  readonly ended = this.#end.promise;
  readonly #output = new TransformStream<Uint8Array, Uint8Array>();
  readonly #writer = this.#output.writable.getWriter();
  readonly #reader = this.#output.readable.getReader();
  readonly stderr = { read: () => Promise.resolve(0) };
  readonly stdout = {
    read: async (target: Uint8Array) => {
      const { value } = await this.#reader.read();
      target.set(value ?? []);
      return value?.length ?? 0;
    },
  };

  constructor(core: number) {
    this.core = core;
    const listeners = { PLAINTEXT: { host: "127.0.0.1", port: 9091 + core } };
    this.say(JSON.stringify({ event: "ready", nodeId: core, listeners, http: null }));
  }

  say(line: string): void {
    void this.#writer.write(new TextEncoder().encode(`${line}\n`));
  }

  write(bytes: Uint8Array): Promise<void> {
    this.words.push(new TextDecoder().decode(bytes).trim());
    if (this.words.at(-1) === '"apply"') this.say("applied null");
    if (this.words.at(-1) === '"ping"') this.say("pong");
    return Promise.resolve();
  }

  leave(): void {
    this.say("left");
    this.signal();
  }

  signal(): void {
    void this.#writer.close().catch(() => {});
    this.#end.resolve(0);
  }
}

/** A machine whose configuration wants `cores` brokers, and the processes that it has started. */
function machineOf(wish: { cores: number }, logger = silentLogger) {
  const directory = temporaryDirectory();
  const config = () =>
    BrokerConfig.of({ "broker.cores": wish.cores, "log.dirs": directory, "http.listen": "off" });
  const started: FakeBroker[] = [];
  const process = Object.assign(new FakeProcess({ args: [] }), {
    startAgain: (_: readonly string[], environment: Readonly<Record<string, string>>) => {
      started.push(new FakeBroker(JSON.parse(environment[MEMBER_VARIABLE]!).core));
      return started.at(-1)!;
    },
  });
  const run = { logger, load: () => Promise.resolve(config()) };
  const platform = { ...denoPlatform(), network: new MemoryNetwork() };
  const machine = new Machine(config(), run, { process, platform });
  const last = (core: number) => started.findLast((one) => one.core === core)!;
  return { machine, last, disk: platform.disk };
}

Deno.test("in a multi-broker machine, a broker removed by lowering the core count is started again when the count is raised", async () => {
  const wish = { cores: 3 };
  const { machine, last } = machineOf(wish);
  await machine.start();
  assert.match(last(1).words.slice(-2).join(), /"neighbours".*"apply"/, "it has confirmed the addresses");
  wish.cores = 1;
  await machine.restart();
  await becomes(() => last(3).words.includes('"leave"'), true);
  wish.cores = 3;
  await machine.restart();
  await becomes(() => last(3).words.includes('"leave"'), true);
  const leaving = last(3);
  leaving.leave();
  await becomes(() => last(3) !== leaving, true);
  assert.equal(last(2).words.includes('"leave"'), false);
  await machine.stop();
});

Deno.test("a multi-broker machine keeps running if it cannot delete the data of a broker removed by lowering the core count", async () => {
  const wish = { cores: 2 };
  const errors: string[] = [];
  const logger = { ...silentLogger, error: (message: string) => void errors.push(message) };
  const { machine, last, disk } = machineOf(wish, logger);
  disk.removeAside = (path) => Promise.reject(new DiskError("denied", path, `remove ${path}: read-only`));
  await machine.start();
  wish.cores = 1;
  await machine.restart();
  await becomes(() => last(2).words.includes('"leave"'), true);
  last(2).leave();
  await becomes(() => errors.join(), "failed to delete the data of a removed broker");
  await machine.stop();
});
