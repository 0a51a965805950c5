/** The work of an operator on an ordinary day. Each operation ends when the cluster is whole again. */

import type { Prng } from "../prng.ts";
import type { PartitionImage } from "../../../src/common/metadata/image.ts";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { electLeaders } from "../../../src/common/protocol/messages/43_elect_leaders.ts";
import { alterPartitionReassignments } from "../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import type { Api, Decoded, Encodable } from "../../../src/common/protocol/schema.ts";
import type { ClientOptions } from "../clients/client_context.ts";
import { Session } from "../clients/session.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { CalmWatch } from "./calm_watch.ts";
import { starve } from "./starvation.ts";
import { readmitNode, removeNode } from "../../../src/client/admin/brokers.ts";
import { clientCluster } from "../clients/streams/client_cluster.ts";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import type { Boot } from "../machine.ts";

export const operationNames = [
  "rolling restart",
  "move",
  "drain",
  "election",
  "new node",
  "readmission",
  "deletion",
] as const;
/** These are ordinary too, but they may cause failovers. */
export const disturbanceNames = ["pause", "starved restart"] as const;
export type OperationName = (typeof operationNames | typeof disturbanceNames)[number];

const POLL_MS = 100;
const TIMEOUT_MS = 30_000;

/** Returns the new replicas of a partition, or null if it stays. */
type Placement = (state: PartitionImage, topic: string) => number[] | null;

export class PlannedOperations {
  readonly #options: ClientOptions;
  readonly #cluster: SimCluster;
  readonly #prng: Prng;
  readonly #session: Session;
  readonly #watch: CalmWatch;
  readonly #adminProcess: Boot;

  constructor(options: ClientOptions, watch: CalmWatch) {
    this.#options = options;
    this.#cluster = options.context.cluster;
    this.#prng = options.prng;
    this.#session = new Session(options);
    this.#watch = watch;
    this.#adminProcess = options.context.world.addMachine("10.0.1.3").boot();
  }

  async createTopic(name: string, numPartitions: number, configs: Record<string, string>): Promise<void> {
    const { topics } = await this.#send(createTopics, {
      timeoutMs: TIMEOUT_MS,
      topics: [{
        name,
        numPartitions,
        replicationFactor: this.#cluster.plan.replicationFactor,
        assignments: [],
        configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
      }],
    });
    this.#mustSucceed(`create ${name}`, topics[0]!.errorCode);
  }

  async run(name: OperationName): Promise<void> {
    this.#options.context.note("operator", name);
    await this.#operations[name]();
    await this.#until(() => this.#cluster.isWhole);
  }

  readonly #operations: Readonly<Record<OperationName, () => Promise<void>>> = {
    "rolling restart": () => this.#restartAll(),
    "move": () => this.#move(),
    "drain": () => this.#drain(this.#prng.pick(this.#brokers)),
    "election": () => this.#elect(),
    "new node": () => this.#addNode(),
    "readmission": () => this.#removeAndReadmit(),
    "deletion": () => this.#deleteDuringRestart(),
    "pause": () => this.#pause(),
    "starved restart": () => this.#restartStarved(),
  };

  get #running(): SimNode[] {
    return this.#cluster.nodes.filter(({ state }) => state === "up");
  }

  get #brokers(): number[] {
    return this.#running.filter(({ plan }) => plan.roles.includes("broker")).map(({ plan }) => plan.id);
  }

  async #restartAll(nodes = this.#running): Promise<void> {
    for (const node of nodes) await this.#restart(node);
  }

  async #restartStarved(): Promise<void> {
    const { scheduler } = this.#options.context.world;
    const end = starve(this.#running.map(({ machine }) => machine), { scheduler, prng: this.#prng.fork() });
    await this.#restartAll([this.#activeOrAny, this.#prng.pick(this.#running)]);
    end();
  }

  get #activeOrAny(): SimNode {
    return this.#cluster.activeController ?? this.#prng.pick(this.#running);
  }

  /** Freezes the active controller, and then any node. */
  async #pause(): Promise<void> {
    const { context: { world: { scheduler } }, platform: { timers } } = this.#options;
    for (const { machine } of [this.#activeOrAny, this.#prng.pick(this.#running)]) {
      const pauseMs = this.#prng.pick([1000, 3000, 5000, 5000]);
      machine.life!.pauseUntil(scheduler.nowUs + 1000 * pauseMs);
      await timers.sleep(pauseMs + 2000);
      await this.#until(() => this.#cluster.isWhole);
    }
  }

  async #deleteDuringRestart(): Promise<void> {
    const name = "short-lived";
    await this.createTopic(name, 3, {});
    await this.#options.platform.timers.sleep(1000);
    await this.#restart(this.#prng.pick(this.#running), async () => {
      const request = { topics: [{ name, topicId: ZERO_UUID }], topicNames: [name], timeoutMs: TIMEOUT_MS };
      this.#mustSucceed("delete", (await this.#send(deleteTopics, request)).responses[0]!.errorCode);
    });
  }

  /** Removes the last node while it runs, readmits it, and restarts it so that it replays both. */
  async #removeAndReadmit(): Promise<void> {
    const { context, platform: { timers } } = this.#options;
    const node = this.#cluster.nodes.at(-1)!;
    const { id } = node.plan;
    if (node.starts === 0) node.start();
    await this.#until(() => node.state === "up");
    const admin = clientCluster(context, "admin", this.#adminProcess);
    // The rebalancer may still be giving it replicas.
    while ((await removeNode(admin, id)).errorCode !== ErrorCode.NONE) {
      await this.#until(() => this.#cluster.isWhole);
      await this.#drain(id);
      await this.#until(() => this.#cluster.isWhole);
    }
    await timers.sleep(this.#prng.pick([500, 5000]));
    this.#mustSucceed("readmit", (await readmitNode(admin, id)).errorCode);
    admin.close();
    await this.#until(() => this.#cluster.isRegistered(node));
    await this.#restart(node);
  }

  async #restart(node: SimNode, whileDown?: () => Promise<void>): Promise<void> {
    const { id } = node.plan;
    this.#watch.restarting.add(id);
    node.stop();
    await this.#until(() => node.state === "down");
    await whileDown?.();
    await this.#options.platform.timers.sleep(this.#prng.pick([0, 1000, 8000]));
    node.start();
    await this.#until(() => node.state === "up" && this.#cluster.isRegistered(node) && this.#isInSync(id));
    this.#watch.restarting.delete(id);
  }

  /** A replica that a move is still adding does not hold up the next restart. */
  #isInSync(id: number): boolean {
    return [...this.#cluster.newestImage!.topics.byName.values()].every(({ partitions }) =>
      partitions.every(({ replicas, addingReplicas, isr }) =>
        replicas.every((one) => one !== id || isr.includes(one) || addingReplicas.includes(one))
      )
    );
  }

  /** Moves one replica of each compacted partition. Meanwhile a node restarts, and gets its leaders back. */
  async #move(): Promise<void> {
    await this.#reassign(({ replicas }, topic) =>
      topic.startsWith("table") ? this.#without(replicas, this.#prng.pick(replicas)) : null
    );
    await this.#options.platform.timers.sleep(1000 + this.#prng.below(2000));
    await this.#restart(this.#prng.pick(this.#running));
    await this.#elect();
  }

  #drain(id: number): Promise<void> {
    return this.#reassign(({ replicas }) =>
      replicas.some((one) => one === id) ? this.#without(replicas, id) : null
    );
  }

  /** Puts another broker in the place of `id`; null if all have a replica. */
  #without(replicas: readonly number[], id: number): number[] | null {
    const free = this.#brokers.filter((one) => !replicas.includes(one));
    return free.length === 0 ? null : replicas.map((one) => one === id ? this.#prng.pick(free) : one);
  }

  async #reassign(place: Placement): Promise<void> {
    const { cluster } = this.#options.context;
    const { offset, topics: { byName } } = cluster.newestImage!;
    const topics = [...byName.values()].map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((state, partitionIndex) => ({
        partitionIndex,
        replicas: place(state, name),
      }))
        .filter(({ replicas }) => replicas !== null),
    })).filter(({ partitions }) => partitions.length > 0);
    if (topics.length === 0) return;
    const { errorCode } = await this.#send(alterPartitionReassignments, { timeoutMs: TIMEOUT_MS, topics });
    this.#mustSucceed("reassign", errorCode);
    await this.#until(() => cluster.newestImage!.offset > offset);
  }

  async #elect(): Promise<void> {
    const { errorCode } = await this.#send(electLeaders, { topicPartitions: null, timeoutMs: TIMEOUT_MS });
    this.#mustSucceed("elect", errorCode);
  }

  /** The cluster itself moves replicas to the new node. */
  async #addNode(): Promise<void> {
    const node = this.#cluster.nodes.find(({ starts }) => starts === 0);
    if (node === undefined) return;
    node.start();
    await this.#until(() => node.partitions.length > 0);
  }

  /** Repeats a request that gets no response, because the session may have chosen a node that is stopped. */
  async #send<A extends Api>(api: A, request: Encodable<A["request"]>): Promise<Decoded<A["response"]>> {
    for (;;) {
      const response = await this.#session.send(api, request, { timeoutMs: 2 * TIMEOUT_MS });
      if (response !== null) return response;
    }
  }

  #mustSucceed(action: string, errorCode: number): void {
    this.#options.context.world.findings.require(
      errorCode === ErrorCode.NONE,
      "planned operations succeed",
      () => `${action}: ${errorInfo(errorCode).name}`,
    );
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (!isDone()) await this.#options.platform.timers.sleep(POLL_MS);
  }
}
