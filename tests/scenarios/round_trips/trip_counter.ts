/** Counts the sequential round trips of commands and admin operations, which run far from a simulated cluster. */

import assert from "node:assert/strict";
import { operations } from "../../../src/tools/admin/operations.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import { soundLink } from "../../simulator/network/link.ts";
import { simulateCommand } from "../simulated_command.ts";
import { BOTH, StagedCluster } from "../staged_cluster.ts";

const CLIENT = "10.0.9.1";

export class TripCounter {
  readonly staged = new StagedCluster([BOTH, ["broker"]], {
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.replication.factor": 1,
    "share.coordinator.state.topic.num.partitions": 1,
    "share.coordinator.state.topic.replication.factor": 1,
    "default.replication.factor": 1,
    "log.dirs": "/data,/more",
    "broker.session.timeout.ms": 9000,
    "broker.heartbeat.interval.ms": 2000,
    "replica.lag.time.max.ms": 30_000,
    "log.cleaner.backoff.ms": 15_000,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "test.controls.enable": true,
    "super.users": "User:ANONYMOUS",
  });
  /** One name for each resource of a kind. */
  readonly names: readonly string[];
  readonly trips: [label: string, trips: number][] = [];
  /** The names of the operations that were counted, by themselves or as part of a command. */
  readonly operations = new Set<string>();
  readonly #platform: Platform;
  readonly #roundTripUs: number;
  readonly #cleanups = new DisposableStack();

  constructor(count: number, roundTripMs: number) {
    this.#roundTripUs = 1000 * roundTripMs;
    this.names = Array.from({ length: count }, (_, index) => `n${index}`);
    const { world, cluster } = this.staged;
    this.#platform = world.addMachine(CLIENT).boot().platform;
    for (const { machine: { host, clock } } of cluster.nodes) {
      // Otherwise `doctor` may fail.
      clock.jump(this.#platform.clock.wallMs() - clock.wallMs());
      for (const link of [world.fabric.link(CLIENT, host), world.fabric.link(host, CLIENT)]) {
        link.conduct = { ...soundLink, latencyUs: [this.#roundTripUs / 2, this.#roundTripUs / 2] };
      }
    }
    for (const operation of operations) {
      for (const method of ["run", "plan"]) this.#watch(operation, method);
    }
  }

  /** Notes when a method of an operation is called with the distant client. */
  #watch(operation: { readonly name: string }, method: string): void {
    const original = Reflect.get(operation, method);
    if (original === undefined) return;
    Reflect.set(operation, method, (cluster: Cluster, ...rest: unknown[]) => {
      if (cluster.options.clock === this.#platform.clock) this.operations.add(operation.name);
      return original(cluster, ...rest);
    });
    this.#cleanups.defer(() => void Reflect.set(operation, method, original));
  }

  /** Runs a command. A word with NAME is repeated for each name. `file` is both its input and the content of `/file`. Returns its output. */
  async command(line: string, file = ""): Promise<string> {
    const platform = this.#platform;
    await this.staged.withClient(() => platform.disk.writeFileAtomic("/file", encodeUtf8(file)));
    const words = line.replace("COUNT", `${this.names.length}`).split(" ").flatMap((word) =>
      word.includes("NAME") ? this.names.map((name) => word.replace("NAME", name)) : word
    );
    const options = { platform, environment: { PASSWORD: "a long secret" }, input: file };
    return await this.#count(line, async () => {
      const { code, output } = await simulateCommand(this.staged, words, options);
      assert.equal(code, 0, `${line}: ${output}`);
      return output;
    });
  }

  async commands(...lines: string[]): Promise<void> {
    for (const line of lines) await this.command(line);
  }

  /** Runs an operation as the REST API does. */
  async operation(name: string, input: Record<string, unknown> = {}): Promise<void> {
    const operation = operations.find((one) => one.name === name)!;
    const cluster = new Cluster({
      ...this.#platform,
      logger: silentLogger,
      bootstrap: this.staged.cluster.addresses,
      clientId: "distant",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 10_000,
    });
    await this.#count(
      name,
      () => this.staged.withClient(() => operation.run(cluster, input)),
    );
    cluster.close();
  }

  async #count<T>(label: string, task: () => Promise<T>): Promise<T> {
    const { scheduler } = this.staged.world;
    const startUs = scheduler.nowUs;
    const result = await task();
    this.trips.push([label, Math.floor((scheduler.nowUs - startUs) / this.#roundTripUs)]);
    return result;
  }

  [Symbol.dispose](): void {
    this.#cleanups.dispose();
  }
}
