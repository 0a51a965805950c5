/** Two simulated clusters in one world, with a client for each. */

import assert from "node:assert/strict";
import { createMirror } from "../../../src/tools/admin/mirrors/change.ts";
import { describeMirror, type MirrorStatus } from "../../../src/tools/admin/mirrors/status.ts";
import type { GivenInput } from "../../../src/tools/admin/operation.ts";
import { createMissingTopics } from "../../../src/client/admin/topics.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { fetchOnce } from "../../../src/client/consumer/fetch_once.ts";
import { startingPoints } from "../../../src/client/consumer/positions.ts";
import { CoordinatorClient } from "../../../src/client/group/coordinator_client.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { leaveGroup } from "../../../src/common/protocol/messages/13_leave_group.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import type { TopicPartition } from "../../../src/client/leaders.ts";
import type { Isolation } from "../../../src/client/offsets.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { encodeUtf8, textOf } from "../../../src/common/core/bytes/utf8.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { formatAddress } from "../../../src/common/platform/network/address.ts";
import { type ClusterPlan, clusterSettings, type NodePlan } from "../cluster/cluster_plan.ts";
import { SimCluster } from "../cluster/sim_cluster.ts";
import { SimNode } from "../cluster/sim_node.ts";
import type { Host } from "../scheduler.ts";
import { Transcript } from "../transcript.ts";
import { World } from "../world.ts";
import { SourceFaults } from "./source_faults.ts";

export const MIRROR = "production";
export const TRANSACTIONS = { transactionalId: "shop", timeoutMs: 60_000 };
const RUN_TIMEOUT_US = 900e6;
const PATIENCE_MS = 90_000;

export interface ReadRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
}

export function recordOf(value: string | null, { key = "key", partition = 0 } = {}) {
  return { key: encodeUtf8(key), value: value === null ? null : encodeUtf8(value), partition };
}

/** One of the two clusters. */
export class Side {
  readonly cluster: SimCluster;
  readonly client: Cluster;

  /** With `hasOwnController`, the nodes are only brokers, and one further node is the controller. */
  constructor(world: World, subnet: string, { size = 1, hasOwnController = false }) {
    const rolesAt = (at: number): NodePlan["roles"] =>
      hasOwnController ? [at < size ? "broker" : "controller"] : ["broker", "controller"];
    const plan: ClusterPlan = {
      nodes: Array.from(
        { length: size + Number(hasOwnController) },
        (_, at) => ({ id: at + 1, host: `${subnet}.${at + 1}`, roles: rolesAt(at), joinsLate: false }),
      ),
      quorum: size === 1 ? "alone" : "named",
      flushes: false,
      losesTogether: false,
      hasRacks: false,
      hasLogins: false,
      isTiered: false,
      replicationFactor: size,
      minInSync: Math.min(size, 2),
    };
    const nodes = plan.nodes.map((node) => {
      const newConfig = () =>
        BrokerConfig.of({
          ...clusterSettings(plan, node),
          "node.id": node.id,
          "log.dirs": "/data",
          "http.listen": "off",
          "default.replication.factor": size,
          "min.insync.replicas": plan.minInSync,
          "offsets.topic.num.partitions": 1,
          "transaction.state.log.num.partitions": 1,
          "broker.session.timeout.ms": 3_000,
          "broker.heartbeat.interval.ms": 600,
          "replica.lag.time.max.ms": 4_000,
          "log.initial.task.delay.ms": 0,
          "log.cleaner.backoff.ms": 1_000,
          "mirror.sync.interval.ms": 2_000,
        });
      return new SimNode(world, world.addMachine(node.host), { plan: node, newConfig });
    });
    this.cluster = new SimCluster(world, plan, nodes, { losesDisks: false });
    this.client = new Cluster({
      ...world.addMachine(`${subnet}.100`).boot().platform,
      logger: silentLogger,
      bootstrap: this.cluster.addresses,
      clientId: "test",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 20_000,
    });
  }

  async createTopic(name: string, partitions = 1, configs: Record<string, string> = {}): Promise<void> {
    await createMissingTopics(this.client, [{
      name,
      partitions,
      replicationFactor: -1,
      configs: Object.entries(configs),
    }]);
    this.client.forget(name);
  }

  /** Writes one batch to partition 0 with a new idempotent producer. */
  async produce(topic: string, values: readonly string[]): Promise<number[]> {
    const producer = new Producer(this.client, { createsTopics: false });
    await producer.open(topic);
    return await storeRecords(producer, topic, values.map((value) => recordOf(value))).finally(() =>
      producer.abort()
    );
  }

  async read(place: TopicPartition, isolation: Isolation = "read_committed"): Promise<ReadRecord[]> {
    this.client.forget(place.topic);
    const [range] = await startingPoints(this.client, [place], { at: "start" }, isolation);
    const records: ReadRecord[] = [];
    for (let next = range!.startOffset; next < range!.endOffset;) {
      const fetched = await fetchOnce(this.client, place, {
        offset: next,
        maxBytes: 1_048_576,
        maxWaitMs: 100,
        isolation,
      });
      for (const { offset, timestamp, key, value } of fetched.records()) {
        records.push({
          offset,
          timestamp: Number(timestamp),
          key: key === null ? null : textOf(key),
          value: value === null ? null : textOf(value),
        });
      }
      next = fetched.nextOffset;
    }
    return records;
  }

  /** The committed records of partition 0, each as `offset:value`. */
  async values(topic: string): Promise<string[]> {
    return (await this.read({ topic, partition: 0 })).map(({ offset, value }) => `${offset}:${value}`);
  }

  async commit(group: string, topic: string, offset: number): Promise<void> {
    const [result] = await new GroupAdmin(this.client, group).commit([{ topic, partition: 0, offset }]);
    assert.equal(result!.errorCode, 0);
  }

  /** Gives a group a member that sends no heartbeats. Resolves with a function that makes it leave. */
  async join(groupId: string): Promise<() => Promise<unknown>> {
    const coordinator = new CoordinatorClient(this.client, groupId, { shared: true });
    const protocols = [{ name: "range", metadata: new Uint8Array(10) }];
    const request = {
      groupId,
      memberId: "",
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      protocolType: "consumer",
      protocols,
    };
    // From version 4 on, a new member must send a second request.
    const { memberId, errorCode } = await coordinator.ask(joinGroup, request, { version: 3 });
    assert.equal(errorCode, 0);
    return () => coordinator.ask(leaveGroup, { groupId, members: [{ memberId }] });
  }

  async committed(group: string): Promise<number[]> {
    return (await new GroupAdmin(this.client, group).committed()).map(({ offset }) => Number(offset));
  }
}

export class MirrorLab {
  readonly world: World;
  readonly source: Side;
  readonly target: Side;
  readonly warnings: string[] = [];
  readonly sourceFaults = new SourceFaults();

  constructor(host: Host, { seed = 1, sourceNodes = 1, targetNodes = 1, hasOwnController = false } = {}) {
    this.world = new World(host, seed, new Transcript());
    this.world.onWarning = (text) => this.warnings.push(text);
    host.onUncaught((error) => this.world.onUncaught(error, "a promise"));
    this.source = new Side(this.world, "10.0.0", { size: sourceNodes });
    this.target = new Side(this.world, "10.0.2", { size: targetNodes, hasOwnController });
    for (const node of this.target.cluster.nodes) node.mirrorService = this.sourceFaults.mirrorService;
  }

  /** Starts both clusters, and runs `act` under virtual time. */
  async run(act: () => Promise<void>): Promise<void> {
    const clusters = [this.source.cluster, this.target.cluster];
    for (const node of clusters.flatMap(({ nodes }) => nodes)) node.start();
    await this.world.runFor(RUN_TIMEOUT_US, () => clusters.every(({ areUp }) => areUp));
    let isDone = false;
    const result = act().finally(() => isDone = true);
    result.catch(() => {});
    await this.world.runFor(RUN_TIMEOUT_US, () => isDone);
    assert.equal(this.world.findings.first, null, JSON.stringify(this.world.findings.first));
    assert(isDone, `the run did not end; warnings: ${this.warnings.join("; ")}`);
    await result;
  }

  sleep(ms: number): Promise<void> {
    return this.target.client.options.timers.sleep(ms);
  }

  /** Repeats `attempt` until it succeeds. */
  async eventually<T>(attempt: () => Promise<T> | T): Promise<T> {
    const { clock } = this.target.client.options;
    for (const endMs = clock.monotonicMs() + PATIENCE_MS;; await this.sleep(300)) {
      try {
        return await attempt();
      } catch (error) {
        if (clock.monotonicMs() > endMs) throw error;
      }
    }
  }

  async createMirror(settings: Partial<GivenInput<typeof createMirror.input>> = {}): Promise<void> {
    const source = this.source.cluster.addresses.map(formatAddress).join();
    await createMirror.run(this.target.client, { mirror: MIRROR, source, ...settings });
  }

  status(): Promise<MirrorStatus> {
    return describeMirror.run(this.target.client, { mirror: MIRROR });
  }

  /** Waits until partition 0 of a mirrored topic has these committed records. */
  untilValues(topic: string, expected: readonly string[]): Promise<void> {
    return this.eventually(async () => assert.deepEqual(await this.target.values(topic), expected));
  }

  async restart(node: SimNode, how: "process" | "power" | "stop", downMs = 500): Promise<void> {
    if (how === "stop") node.stop();
    else node.crash(how);
    await this.eventually(() => assert.equal(node.state, "down"));
    await this.sleep(downMs);
    node.start();
    await this.eventually(() => assert.equal(node.state, "up"));
  }

  /** Cuts the target's first broker, which copies the offsets, off from a dedicated controller, and from nothing else. */
  async isolateCoordinator(): Promise<void> {
    const { nodes } = this.target.cluster;
    const [broker, controller] = [nodes[0]!.machine.host, nodes.at(-1)!.machine.host];
    this.world.fabric.link(broker, controller).cut = true;
    this.world.fabric.link(controller, broker).cut = true;
    await this.eventually(async () => {
      this.target.client.askAnother();
      await this.target.client.refresh(null);
      assert(!this.target.client.brokers.has(nodes[0]!.plan.id), "the broker is fenced");
    });
  }

  /** Cuts or restores all links between the two clusters. */
  setCut(cut: boolean): void {
    for (const { machine: one } of this.source.cluster.nodes) {
      for (const { machine: other } of this.target.cluster.nodes) {
        this.world.fabric.link(one.host, other.host).cut = cut;
        this.world.fabric.link(other.host, one.host).cut = cut;
      }
    }
  }
}
