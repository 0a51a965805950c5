/** A simulated node, and instances of a stream application on machines of their own. */

import { createTopics } from "../../../src/client/admin/topics.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { fetchOnce } from "../../../src/client/consumer/fetch_once.ts";
import { CoordinatorClient } from "../../../src/client/group/coordinator_client.ts";
import { fetchOffsets } from "../../../src/client/group/group_offsets.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { type LogFields, type Logger, silentLogger } from "../../../src/common/core/logger.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import type { Topology } from "../../../src/stream/graph/topology.ts";
import { ownedRecord, type SinkRecord, type SourceRecord } from "../../../src/stream/records.ts";
import { StreamInstance } from "../../../src/stream/runtime/instance.ts";
import type { StreamOptions } from "../../../src/stream/runtime/options.ts";
import { isBehind, positionsIn } from "../../../src/stream/runtime/order/watermarks.ts";
import { markIn } from "../../../src/stream/task/marks.ts";
import { brokerAddress } from "../cluster/cluster_plan.ts";
import { SimNode } from "../cluster/sim_node.ts";
import type { Machine } from "../machine.ts";
import type { Host } from "../scheduler.ts";
import { Transcript } from "../transcript.ts";
import { World } from "../world.ts";

const HOST = "10.0.0.1";
const TIMEOUT_US = 120e6;

export interface LabInstance {
  readonly instance: StreamInstance;
  /** Resolves when the instance's `run` has ended. */
  readonly ended: Promise<unknown>;
  /** Ends the process at once. */
  kill(): void;
  /** Keeps the process from running for so long. */
  freeze(ms: number): void;
}

export class StreamLab {
  readonly world: World;
  /** The warnings of all instances. */
  readonly warnings: string[] = [];
  /** The same warnings with their reasons, as the command prints them. */
  readonly lines: string[] = [];
  readonly client: Cluster;
  readonly #node: SimNode;
  readonly #producer: Producer;

  constructor(host: Host, seed: number, settings: Readonly<Record<string, number>> = {}) {
    const world = this.world = new World(host, seed, new Transcript());
    const plan = { id: 1, host: HOST, roles: ["broker", "controller"], joinsLate: false } as const;
    const newConfig = () =>
      BrokerConfig.of({
        "listeners": `PLAINTEXT://${HOST}:${brokerAddress(plan).port}`,
        "node.id": 1,
        "log.dirs": "/data",
        "http.listen": "off",
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.num.partitions": 1,
        "group.min.session.timeout.ms": 100,
        "log.initial.task.delay.ms": 0,
        "log.retention.check.interval.ms": 300,
        ...settings,
      });

    this.#node = new SimNode(world, world.addMachine(HOST), { plan, newConfig });
    this.client = this.#clientOn(this.#newMachine().boot().platform, silentLogger);
    this.#producer = new Producer(this.client, { lingerMs: 0 });
  }

  /** Starts the node and runs `act` under virtual time. Rejects if something goes wrong, or after two minutes. */
  async run<T>(act: () => Promise<T>): Promise<T> {
    this.#node.start();
    await this.world.runFor(TIMEOUT_US, () => this.#node.state === "up");
    let isDone = false;
    const result = act().finally(() => isDone = true);
    result.catch(() => {});
    await this.world.runFor(TIMEOUT_US, () => isDone);
    const finding = this.world.findings.first;
    if (finding !== null) throw new Error(`${finding.rule}: ${finding.detail}`);
    if (!isDone) throw new Error(`no end within two minutes; the warnings were: ${this.warnings.join("; ")}`);
    return result;
  }

  sleep(ms: number): Promise<void> {
    return this.client.options.timers.sleep(ms);
  }

  /** Creates topics that keep their records, however old these are. */
  async createTopics(
    names: readonly string[],
    partitions: number,
    more: Record<string, string> = {},
  ): Promise<void> {
    const configs = Object.entries({ "retention.ms": "-1", ...more });
    await createTopics(
      this.client,
      names.map((name) => ({ name, partitions, replicationFactor: 1, configs })),
    );
    for (const name of names) await this.client.topic(name, { allowAutoCreate: true });
  }

  async produce(topic: string, records: readonly SinkRecord[]): Promise<void> {
    await storeRecords(this.#producer, topic, records);
  }

  /** Starts an instance on a new machine. With `mayFail`, its error is no finding, and `ended` resolves with it. */
  start(
    options: Pick<StreamOptions, "topology"> & Partial<StreamOptions>,
    { mayFail = false } = {},
  ): LabInstance {
    const machine = this.#newMachine();
    const { life, platform } = machine.boot();
    const warn = (message: string, { reason }: LogFields = {}) => {
      if (!life.alive) return;
      this.warnings.push(message);
      this.lines.push(reason === undefined ? message : `${message}: ${reason}`);
    };
    const cluster = this.#clientOn(platform, { ...silentLogger, warn });
    const instance = new StreamInstance(cluster, {
      sessionTimeoutMs: 900,
      heartbeatIntervalMs: 300,
      ...options,
    });
    const ended = instance.run().catch((error) =>
      life.alive && (mayFail ? error : this.world.findings.report("a program runs", messageOf(error)))
    );
    const kill = () => {
      this.world.onCrash();
      machine.crash("process");
    };
    const freeze = (ms: number) => life.pauseUntil(this.world.scheduler.nowUs + 1_000 * ms);
    return { instance, ended, kill, freeze };
  }

  /** Keeps the node from running for so long. */
  freezeNode(ms: number): void {
    this.#node.machine.life!.pauseUntil(this.world.scheduler.nowUs + 1_000 * ms);
  }

  jumpNodeClock(ms: number): void {
    this.#node.machine.clock.jump(ms);
  }

  /** Kills the node, and starts it again after `downMs`. */
  async restartNode(downMs: number): Promise<void> {
    this.#node.crash("process");
    await this.sleep(downMs);
    this.#node.start();
    while (this.#node.state !== "up") await this.sleep(100);
  }

  /** Resolves when the application has committed all that it reads, and has done so for `quietMs`. */
  async untilDone(topology: Topology, quietMs = 0): Promise<void> {
    const topics = topology.subtopologies.flatMap(({ sources }) => sources);
    const coordinator = new CoordinatorClient(this.client, topology.applicationId);
    const parts = {
      cluster: this.client,
      topology,
      committed: (places: Parameters<typeof fetchOffsets>[3]) =>
        fetchOffsets(this.client, coordinator, topology.applicationId, places),
    };
    while (topics.some((topic) => this.client.known(topic) === undefined)) {
      await this.sleep(50);
      await this.client.refresh(topics);
    }
    for (let former = "";;) {
      const positions = await positionsIn(parts, topics);
      const now = positions.some(isBehind) ? "" : positions.map(({ offset }) => offset).join();
      if (now !== "" && now === former) return coordinator.close();
      former = now;
      await this.sleep(now === "" ? 200 : quietMs);
    }
  }

  /**
   * Resolves with true at a commit that has processed a record of a repartition topic, but not an earlier one. Resolves
   * with false once `isOver` returns true.
   */
  async untilSkipped(topology: Topology, isOver: () => boolean): Promise<boolean> {
    const topics = topology.subtopologies.flatMap(({ repartitions }) =>
      repartitions.map(({ topic }) => topic)
    );
    const coordinator = new CoordinatorClient(this.client, topology.applicationId);
    let hasSkipped = false;
    while (topics.length > 0 && !hasSkipped && !isOver()) {
      await this.sleep(20);
      const places = topics.flatMap((topic) =>
        this.client.known(topic)?.partitions.map(({ index }) => ({ topic, partition: index })) ?? []
      );
      if (places.length === 0) await this.client.refresh(topics);
      else {
        hasSkipped = (await fetchOffsets(this.client, coordinator, topology.applicationId, places))
          .some(({ topic, offset, metadata }) => markIn(metadata ?? "", `${topic}:offset`) >= offset);
      }
    }
    coordinator.close();
    return hasSkipped;
  }

  /** The committed records of a topic, one partition after the other. */
  async read(topic: string): Promise<SourceRecord[]> {
    const records: SourceRecord[] = [];
    for (const { index: partition } of (await this.client.topic(topic)).partitions) {
      for (let offset = 0, isEmpty = false; !isEmpty;) {
        const options = { offset, maxBytes: 1_048_576, maxWaitMs: 0, isolation: "read_committed" } as const;
        const fetched = await fetchOnce(this.client, { topic, partition }, options);
        for (const record of fetched.records()) records.push(ownedRecord(record));
        ({ nextOffset: offset, isEmpty } = fetched);
      }
    }
    return records;
  }

  #newMachine(): Machine {
    return this.world.addMachine(`10.0.1.${this.world.machines.length}`);
  }

  #clientOn(platform: Platform, logger: Logger): Cluster {
    return new Cluster({
      ...platform,
      logger,
      bootstrap: [this.#node.address],
      clientId: "test",
      softwareVersion: "1",
      login: null,
      requestTimeoutMs: 10_000,
      connectTimeoutMs: 5_000,
    });
  }
}
