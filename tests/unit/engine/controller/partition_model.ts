/**
 * One partition of a real controller, on brokers that are models: their logs are lists of numbers, and each follows
 * the rules for leaders and followers with the metadata that it has heard of so far. Whatever was acknowledged must be
 * in the log of every later leader.
 */

import assert from "node:assert/strict";
import { nodeId, type Uuid } from "../../../../src/common/core/ids.ts";
import { Prng } from "../../../simulator/prng.ts";
import type { PartitionImage } from "../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterPartitionReassignments } from "../../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { alterPartition } from "../../../../src/common/protocol/messages/56_alter_partition.ts";
import { updateFeatures } from "../../../../src/common/protocol/messages/57_update_features.ts";
import { unregisterBroker } from "../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { assignReplicasToDirs } from "../../../../src/common/protocol/messages/73_assign_replicas_to_dirs.ts";
import { World } from "./world.ts";

const IDS = [1, 2, 3, 4];
const TOPIC = "t";
const TOPIC_RESOURCE = 2;
/** The controller has changed nothing. */
const REFUSED: readonly number[] = [ErrorCode.INELIGIBLE_REPLICA, ErrorCode.INVALID_REQUEST];

const disturbances = [
  "shrink",
  "fence",
  "restart",
  "lose-disk",
  "unregister",
  "reassign",
  "min-isr",
  "eligible",
] as const;
type Disturbance = typeof disturbances[number];

interface Broker {
  readonly id: number;
  epoch: number;
  directory: Uuid;
  /** The records of its replica; null while it has none. */
  log: number[] | null;
  /** What it has heard of. */
  state: PartitionImage | null;
  minIsr: number;
  /** The ISR that it has asked for, until it knows what became of that. */
  proposed: readonly number[] | null;
  /** How much each follower has fetched in this leader's epoch, and the follower's broker epoch. */
  readonly fetched: Map<number, { readonly count: number; readonly epoch: number }>;
}

export class PartitionModel {
  readonly #world: World;
  readonly #random: Prng;
  readonly #brokers: Broker[] = [];
  readonly #acknowledged = new Set<number>();
  /** A few, as they would undo each other otherwise. */
  readonly #disturbances: readonly Disturbance[];
  #minIsr: number;
  #tracksEligible = true;
  #nextRecord = 0;

  private constructor(world: World, random: Prng) {
    this.#world = world;
    this.#random = random;
    this.#disturbances = Array.from({ length: 4 }, () => random.pick(disturbances));
    this.#minIsr = 1 + random.below(2);
  }

  static async start(seed: number): Promise<PartitionModel> {
    const model = new PartitionModel(await World.start(), new Prng(seed));
    for (const id of IDS) {
      const directory = model.#world.uuid();
      const epoch = await model.#world.addBroker(id, { logDirs: [directory] });
      const nothing = { log: null, state: null, minIsr: 1, proposed: null, fetched: new Map() };
      model.#brokers.push({ id, epoch, directory, ...nothing });
    }
    const configs = { "min.insync.replicas": String(model.#minIsr) };
    await model.#world.createTopic(TOPIC, { assignments: [model.#someIds()], configs });
    for (const broker of model.#brokers) model.#learn(broker);
    return model;
  }

  /** Something happens: in most cases what always does, sometimes one of the disturbances of this run. */
  async step(): Promise<void> {
    const broker = this.#random.pick(this.#brokers);
    const dice = this.#random.below(100);
    if (dice < 20) this.#learn(broker);
    else if (dice < 35) this.#append(broker);
    else if (dice < 55) this.#fetch(broker, this.#random.pick(this.#brokers));
    else if (dice < 65) await this.#proposeIsr(broker, (id) => this.#hasCaughtUp(broker, id));
    else if (dice < 75) await this.#world.heartbeat(broker.id, broker.epoch);
    else if (dice < 80) await this.#tellDirectory(broker);
    else await this.#disturb(broker, this.#random.pick(this.#disturbances));
  }

  async #disturb(broker: Broker, how: Disturbance): Promise<void> {
    switch (how) {
      case "shrink":
        return await this.#proposeIsr(broker, (id) => isInSync(broker, id) && this.#random.chance(0.5));
      case "fence":
        return void await this.#world.heartbeat(broker.id, broker.epoch, { wantFence: true });
      case "restart":
        return await this.#restart(broker);
      case "lose-disk":
        return await this.#loseDisk(broker);
      case "unregister":
        return await this.#unregister(broker);
      case "reassign":
        return await this.#reassign(this.#random.chance(0.8) ? this.#someIds() : null);
      case "min-isr":
        return await this.#setMinIsr(1 + this.#random.below(3));
      case "eligible":
        return await this.#switchEligible();
    }
  }

  /** All is well for a while: the partition must have a leader, and all replicas in sync. */
  async settle(): Promise<void> {
    for (let round = 0; round < 8; round++) {
      for (const broker of this.#brokers) {
        if (!this.#isRegistered(broker)) await this.#restart(broker);
        await this.#world.heartbeat(broker.id, broker.epoch);
        this.#learn(broker);
        await this.#tellDirectory(broker);
      }
      for (const broker of this.#brokers) this.#learn(broker);
      for (const broker of this.#brokers) for (const other of this.#brokers) this.#fetch(broker, other);
      for (const broker of this.#brokers) {
        await this.#proposeIsr(broker, (id) => this.#hasCaughtUp(broker, id), { mayBeLost: false });
      }
    }
    const { leader, isr, replicas, addingReplicas, removingReplicas } = this.#partition;
    assert.ok(leader >= 0, "there is a leader");
    assert.deepEqual([...isr].sort(), [...replicas].sort(), "all replicas are in sync");
    assert.deepEqual([addingReplicas, removingReplicas], [[], []], "reassignments end");
  }

  async stop(): Promise<void> {
    await this.#world.controller.shutdown();
  }

  get #partition(): PartitionImage {
    return this.#world.partition(TOPIC);
  }

  get #topicId(): Uuid {
    return this.#world.controller.image.topics.byName.get(TOPIC)!.id;
  }

  #someIds(): number[] {
    const ids = [...IDS];
    while (ids.length > 3 || (ids.length > 1 && this.#random.chance(0.4))) {
      ids.splice(this.#random.below(ids.length), 1);
    }
    return this.#random.chance(0.5) ? ids : ids.toReversed();
  }

  /** The broker hears of the newest metadata. */
  #learn(broker: Broker): void {
    const before = broker.state;
    const state = this.#partition;
    broker.minIsr = this.#minIsr;
    if (state === before) return;
    broker.state = state;
    broker.proposed = null;
    if (before?.leaderEpoch !== state.leaderEpoch) broker.fetched.clear();
    if (!state.replicas.includes(nodeId(broker.id))) broker.log = null;
    else broker.log ??= [];
    if (!this.#leads(broker) || before?.leaderEpoch === state.leaderEpoch) return;
    const lost = [...this.#acknowledged].filter((record) => !broker.log!.includes(record));
    assert.deepEqual(lost, [], `broker ${broker.id} leads epoch ${state.leaderEpoch} with all records`);
  }

  #leads({ id, state, log }: Broker): boolean {
    return state?.leader === id && log !== null;
  }

  #append(leader: Broker): void {
    if (!this.#leads(leader)) return;
    leader.log!.push(this.#nextRecord++);
    this.#acknowledge(leader);
  }

  #fetch(follower: Broker, leader: Broker): void {
    const isFollowed = follower !== leader && this.#leads(leader) && follower.log !== null &&
      follower.state?.leaderEpoch === leader.state!.leaderEpoch;
    if (!isFollowed) return;
    follower.log = [...leader.log!];
    leader.fetched.set(follower.id, { count: follower.log.length, epoch: follower.epoch });
    this.#acknowledge(leader);
  }

  /** What all have that are in sync, or may be, is committed; unless these are too few. */
  #acknowledge({ id, state, log, proposed, minIsr, fetched }: Broker): void {
    const { isr, replicas } = state!;
    if (isr.length < Math.min(minIsr, replicas.length)) return;
    const others = [...isr, ...proposed ?? []].filter((other) => other !== id);
    const committed = Math.min(log!.length, ...others.map((other) => fetched.get(other)?.count ?? 0));
    for (const record of log!.slice(0, committed)) this.#acknowledged.add(record);
  }

  #hasCaughtUp(leader: Broker, id: number): boolean {
    return isInSync(leader, id) || leader.fetched.get(id)?.count === leader.log!.length;
  }

  /** A leader asks for an ISR of itself and others. The answer may be lost: then it asks for the same again. */
  async #proposeIsr(
    leader: Broker,
    mayBeIn: (id: number) => boolean,
    { mayBeLost = true } = {},
  ): Promise<void> {
    if (!this.#leads(leader)) return;
    const { id, epoch: brokerEpoch } = leader;
    const { leaderEpoch, partitionEpoch, replicas, isr: before } = leader.state!;
    const wanted = replicas.filter((one) => one === id || mayBeIn(one));
    const isr = leader.proposed = leader.proposed ?? wanted;
    const newIsrWithEpochs = isr.map((one) => ({
      brokerId: one,
      brokerEpoch: one === id ? brokerEpoch : leader.fetched.get(one)?.epoch ?? -1,
    }));
    const partitions = [{ partitionIndex: 0, leaderEpoch, partitionEpoch, newIsrWithEpochs }];
    const topics = [{ topicId: this.#topicId, partitions }];
    const answer = await this.#world.ask(alterPartition, { brokerId: id, brokerEpoch, topics });
    if (mayBeLost && this.#random.chance(0.15)) return;
    const changed = answer.topics[0]?.partitions[0];
    if (changed === undefined) return;
    if (REFUSED.includes(changed.errorCode)) leader.proposed = null;
    // A smaller ISR counts only with the metadata.
    const isLarger = before.every((one) => changed.isr.includes(one));
    if (changed.errorCode !== ErrorCode.NONE || !isLarger) return;
    leader.state = {
      ...leader.state!,
      isr: changed.isr.map(nodeId),
      partitionEpoch: changed.partitionEpoch,
    };
    leader.proposed = null;
    this.#acknowledge(leader);
  }

  async #tellDirectory({ id: brokerId, epoch: brokerEpoch, directory, log }: Broker): Promise<void> {
    const { replicas, directories } = this.#partition;
    const at = replicas.indexOf(nodeId(brokerId));
    if (log === null || at < 0 || directories[at] === directory) return;
    const topics = [{ topicId: this.#topicId, partitions: [{ partitionIndex: 0 }] }];
    const places = [{ id: directory, topics }];
    await this.#world.ask(assignReplicasToDirs, { brokerId, brokerEpoch, directories: places });
  }

  async #restart(broker: Broker, previousEpoch = broker.epoch): Promise<void> {
    const { id, directory } = broker;
    Object.assign(broker, { state: null, proposed: null });
    broker.epoch = await this.#world.addBroker(id, { previousEpoch, logDirs: [directory], fenced: true });
  }

  /** The broker comes back with an empty disk. */
  async #loseDisk(broker: Broker): Promise<void> {
    if (!this.#isDispensable(broker)) return;
    broker.log = null;
    broker.directory = this.#world.uuid();
    await this.#restart(broker, -1);
  }

  /** The broker is taken out of the cluster, and may come back after a power cut. */
  async #unregister(broker: Broker): Promise<void> {
    if (!this.#isDispensable(broker) || !this.#isRegistered(broker)) return;
    await this.#world.ask(unregisterBroker, { brokerId: broker.id });
    if (this.#random.chance(0.5)) return;
    broker.log?.splice(this.#random.below(broker.log.length + 1));
    await this.#restart(broker, -1);
  }

  #isRegistered({ id }: Broker): boolean {
    return this.#world.controller.image.brokers.has(nodeId(id));
  }

  /** Whether another broker that is in sync and alive has all records. */
  #isDispensable(broker: Broker): boolean {
    const { leader, isr } = this.#partition;
    const { brokers } = this.#world.controller.image;
    return broker.log === null ||
      leader >= 0 &&
        this.#brokers.some(({ id, log }) =>
          id !== broker.id && isr.includes(nodeId(id)) && brokers.get(nodeId(id))?.fenced === false &&
          [...this.#acknowledged].every((record) => log?.includes(record))
        );
  }

  async #reassign(replicas: number[] | null): Promise<void> {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, replicas }] }];
    await this.#world.ask(alterPartitionReassignments, { timeoutMs: 1000, topics });
  }

  async #setMinIsr(minIsr: number): Promise<void> {
    this.#minIsr = minIsr;
    const configs = [{ name: "min.insync.replicas", configOperation: 0, value: String(minIsr) }];
    const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: TOPIC, configs }];
    await this.#world.ask(incrementalAlterConfigs, { resources, validateOnly: false });
  }

  /** Turns the eligible leader replicas (KIP-966) on or off. */
  async #switchEligible(): Promise<void> {
    this.#tracksEligible = !this.#tracksEligible;
    const [maxVersionLevel, upgradeType] = this.#tracksEligible ? [1, 1] : [0, 2];
    const feature = "eligible.leader.replicas.version";
    const featureUpdates = [{ feature, maxVersionLevel, upgradeType }];
    await this.#world.ask(updateFeatures, { timeoutMs: 1000, featureUpdates });
  }
}

function isInSync({ state }: Broker, id: number): boolean {
  return state!.isr.includes(nodeId(id));
}
