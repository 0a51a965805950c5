/**
 * Plans the creation of the topics of one request, such as CreateTopics or UndeleteTopic: runs all checks, places
 * the replicas and builds the records. The caller writes them.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { validateTopicSettings } from "../../../common/config/changes/alter.ts";
import { describeTopic } from "../../../common/config/changes/describe.ts";
import {
  STATE_TOPICS,
  stateTopicProblem,
  withStateDefaults,
} from "../../../common/config/changes/state_topics.ts";
import { assert } from "../../../common/core/assert.ts";
import { METADATA_TOPIC_ID, uuidFromRandom, ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import type { LeaderEpoch, NodeId, Uuid } from "../../../common/core/ids.ts";
import {
  collisionKey,
  hasCollisionChars,
  INTERNAL_TOPICS,
  isInternalTopic,
  topicNameProblem,
} from "../../../common/core/topic_names.ts";
import { directoryFor, isCordoned } from "../../../common/metadata/directories.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import { machineOf } from "../../../common/metadata/machines.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { partitionRecord } from "../../../common/metadata/replay/image_snapshot.ts";
import {
  AUTOMATIC_MIN_ISR,
  automaticFactor,
  lastUndeleteOf,
  markRecords,
  undeleteRecords,
} from "../../../common/metadata/replication_marks.ts";
import { placeReplicas, type RandomBelow } from "../../../common/placement/striped_placement.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type {
  CreateTopicsRequest,
  CreateTopicsResponse,
} from "../../../common/protocol/messages/19_create_topics.ts";
import type { UndeleteTopicRequest } from "../../../common/protocol/own/deleted_topics.ts";
import { METADATA_TOPIC } from "../../quorum/files/metadata_log.ts";
import { topicSettingRecords } from "../config_changes.ts";
import { isRefusal, type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "./cluster_view.ts";
import { settledReplicas, withAutomaticMinIsr } from "./replication_defaults.ts";
import type { TopicPolicies } from "./topic_policies.ts";

type TopicRequest = CreateTopicsRequest["topics"][number];
type TopicResult = CreateTopicsResponse["topics"][number];

/**
 * The maximum number of partitions that one request may create, because they all go into one batch of the metadata log.
 */
export const MAX_PARTITIONS_PER_REQUEST = 10_000;

/** The state that all topics of one request share. */
export interface CreationContext {
  readonly view: ClusterView;
  readonly config: BrokerConfig;
  readonly policies: TopicPolicies;
  readonly random: (bound: number) => number;
  readonly randomBytes: (length: number) => Uint8Array;
  /** True if the logs are on a disk that ignores case, where "Orders" and "orders" would share their directories. */
  readonly ignoresCase: boolean;
}

/** The plan for creating one topic: the metadata records to write, and the topic's entry in the response. */
interface TopicCreation {
  readonly records: readonly MetadataRecordDraft[];
  readonly partitionCount: number;
  readonly result: TopicResult;
}

type PartitionRecords = ReturnType<typeof partitionRecord>[];

interface PlacedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  /** The topic's own configs. */
  readonly own: ReadonlyMap<string, string>;
  readonly partitions: PartitionRecords;
  readonly isFactorNamed: boolean;
}

/** Collects the topics of one request, and checks that they also do not collide with each other. */
export class TopicCreations {
  readonly #context: CreationContext;
  readonly #names = new Set<string>();
  /**
   * The topic names, keyed by the form that they have in metric names. Metric names do not distinguish '.' from '_', so
   * "a.b" and "a_b" collide. Built on first use.
   */
  #byCollisionKey: Map<string, string> | null = null;
  #partitionCount = 0;
  /**
   * The config lists returned for topics that set no configs of their own, without and with the automatic
   * `min.insync.replicas`. Built on first use.
   */
  readonly #defaultConfigs: TopicResult["configs"][] = [];

  constructor(context: CreationContext) {
    this.#context = context;
  }

  /**
   * Plans the creation of a topic, and yields after each partition. Returns the plan, or the error if the topic is
   * rejected.
   */
  *plan(topic: TopicRequest): Generator<void, TopicCreation | Refusal> {
    const own = this.#settingsOf(topic);
    if (isRefusal(own)) return own;
    const { view, randomBytes } = this.#context;
    const replicas = this.#replicas(topic);
    if (isRefusal(replicas)) return replicas;
    const topicId = uuidFromRandom(randomBytes);
    const partitions = yield* newPartitions(view, topicId, { first: 0, replicas });
    if (isRefusal(partitions)) return partitions;
    const isFactorNamed = topic.replicationFactor !== -1 || topic.assignments.length > 0;
    return this.#admit({ name: topic.name, topicId, own, partitions, isFactorNamed });
  }

  /** Like {@link plan}, for a deleted topic that comes back with its id. Returns the records. */
  *planUndelete(request: UndeleteTopicRequest): Generator<void, readonly MetadataRecordDraft[] | Refusal> {
    const { view } = this.#context;
    const { name, replicationFactor } = request;
    const topicId = request.topicId as Uuid;
    const undelete = { leaderEpoch: request.leaderEpoch + 1, partitionCount: request.partitions.length };
    const { leaderEpoch: lastEpoch } = lastUndeleteOf(view.image, topicId);
    const existing = view.image.topics.byId.get(topicId);
    // The request is repeated, because its response was lost.
    if (existing?.name === name && lastEpoch === undelete.leaderEpoch) return [];
    if (existing !== undefined || lastEpoch !== request.undeletedEpoch) {
      return refuse(ErrorCode.INVALID_REQUEST, "The topic has been undeleted meanwhile.");
    }
    const own = this.#settingsOf(request);
    if (isRefusal(own)) return own;
    if (
      isInternalTopic(name) || [ZERO_UUID, METADATA_TOPIC_ID].includes(topicId) ||
      request.partitions.length === 0
    ) {
      return refuse(
        ErrorCode.INVALID_REQUEST,
        `No broker keeps a topic like '${name}' with the id ${topicId}.`,
      );
    }
    const partitions: PartitionRecords = [];
    for (const index of request.partitions.keys()) {
      const partition = returningPartition(view, request, index);
      if (isRefusal(partition)) return partition;
      partitions.push(partitionRecord({ id: topicId }, index, partition));
      yield;
    }
    const creation = this.#partitionLimitProblem(partitions.length) ??
      this.#admit({ name, topicId, own, partitions, isFactorNamed: !request.hasAutomaticFactor });
    if (isRefusal(creation)) return creation;
    // A broker with a replica may have been removed from the cluster.
    const lacksReplicas = partitions.some(({ data }) => data.replicas.length < replicationFactor);
    return [
      ...creation.records,
      ...undeleteRecords(view.image, topicId, undelete),
      ...markRecords(view.image, ["formerFactor", topicId], lacksReplicas && String(replicationFactor)),
    ];
  }

  /** Checks the name and the configs of a new topic, and returns the configs. */
  #settingsOf(
    { name, configs }: Pick<TopicRequest, "name" | "configs">,
  ): ReadonlyMap<string, string> | Refusal {
    const problem = this.#nameProblem(name);
    if (problem !== null) return problem;
    const settings = withStateDefaults(name, configs.map(({ name, value }) => [name, value]));
    const configError = validateTopicSettings(settings) ??
      this.#context.view.tieringProblem(settings, null) ??
      stateTopicProblem(name, settings);
    return configError === null
      ? settings as ReadonlyMap<string, string>
      : refuse(ErrorCode.INVALID_CONFIG, configError);
  }

  /** Applies the policies to a topic whose partitions are placed, and builds its plan. */
  #admit({ name, topicId, own, partitions, isFactorNamed }: PlacedTopic): TopicCreation | Refusal {
    const { view, policies } = this.#context;
    const created = { id: topicId, name, partitions: partitions.map(({ data }) => data) };
    const factor = settledReplicas(created.partitions);
    const violation = policies.admit(name, {
      addedPartitions: partitions.length,
      replicas: factor,
      configs: own,
    });
    if (violation !== null) return violation;
    this.#partitionCount += partitions.length;
    this.#take(name);
    const defaults = view.replicationDefaults();
    return {
      records: [
        { type: "TopicRecord", data: { name, topicId } },
        ...topicSettingRecords(view, created, { configs: own, defaults }),
        ...markRecords(view.image, ["automaticFactor", topicId], defaults.choosesFactor && !isFactorNamed),
        ...partitions,
      ],
      partitionCount: partitions.length,
      result: {
        name,
        topicId,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        numPartitions: partitions.length,
        replicationFactor: factor,
        configs: this.#describe(own, withAutomaticMinIsr(own, factor, defaults) !== own),
      },
    };
  }

  /** Returns a new topic's configs for the response. The result for topics without their own settings is cached. */
  #describe(settings: ReadonlyMap<string, string>, hasAutomaticMinIsr: boolean): TopicResult["configs"] {
    const { config } = this.#context;
    const describe = () => describeConfigs(config, settings, hasAutomaticMinIsr);
    if (settings.size > 0) return describe();
    return this.#defaultConfigs[Number(hasAutomaticMinIsr)] ??= describe();
  }

  #nameProblem(name: string): Refusal | null {
    const invalid = topicNameProblem(name);
    if (invalid !== null) return refuse(ErrorCode.INVALID_TOPIC_EXCEPTION, invalid);
    if (name === METADATA_TOPIC) {
      return refuse(
        ErrorCode.INVALID_REQUEST,
        `Creation of internal topic ${name} is prohibited.`,
      );
    }
    const { byName } = this.#context.view.image.topics;
    if (byName.has(name) || this.#names.has(name)) {
      return refuse(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`);
    }
    const other = this.#mayCollide(name) ? this.#collisionIndex().get(this.#keyOf(name)) : undefined;
    if (other === undefined || other === name) return null;
    const reason = collisionKey(other) === collisionKey(name) ? "" : " (the disk of this node ignores case)";
    const message = `Topic '${name}' collides with existing topic: ${other}${reason}`;
    return refuse(ErrorCode.INVALID_TOPIC_EXCEPTION, message);
  }

  #mayCollide(name: string): boolean {
    return this.#context.ignoresCase || hasCollisionChars(name);
  }

  #keyOf(name: string): string {
    return collisionKey(this.#context.ignoresCase ? name.toLowerCase() : name);
  }

  #collisionIndex(): Map<string, string> {
    if (this.#byCollisionKey === null) {
      this.#byCollisionKey = new Map();
      const { view, ignoresCase } = this.#context;
      // No topic may take the directories of one that the cluster creates later.
      const reserved = ignoresCase ? [METADATA_TOPIC, ...INTERNAL_TOPICS] : [];
      for (const name of [...reserved, ...view.image.topics.byName.keys(), ...this.#names]) {
        if (this.#mayCollide(name)) this.#byCollisionKey.set(this.#keyOf(name), name);
      }
    }
    return this.#byCollisionKey;
  }

  #take(name: string): void {
    this.#names.add(name);
    if (this.#mayCollide(name)) this.#byCollisionKey?.set(this.#keyOf(name), name);
  }

  #replicas(topic: TopicRequest): Iterable<readonly NodeId[]> | Refusal {
    if (topic.assignments.length > 0) {
      const replicas = assignedReplicas(this.#context.view, topic);
      return isRefusal(replicas) ? replicas : this.#partitionLimitProblem(replicas.length) ?? replicas;
    }
    const { replicationFactor, numPartitions } = topic;
    if (replicationFactor < -1 || replicationFactor === 0) {
      return refuse(
        ErrorCode.INVALID_REPLICATION_FACTOR,
        "Replication factor must be larger than 0, or -1 to use the default value.",
      );
    }
    if (numPartitions < -1 || numPartitions === 0) {
      return refuse(
        ErrorCode.INVALID_PARTITIONS,
        "Number of partitions was set to an invalid non-positive value.",
      );
    }
    const { config, view, random } = this.#context;
    const defaultCount = STATE_TOPICS.includes(topic.name) ? 1 : config.get("num.partitions");
    const count = numPartitions === -1 ? defaultCount : numPartitions;
    const factor = replicationFactor === -1 ? this.#defaultFactor() : replicationFactor;
    return this.#partitionLimitProblem(count) ?? place(view, { count, replicationFactor: factor }, random);
  }

  #defaultFactor(): number {
    const { config, view } = this.#context;
    if (!view.replicationDefaults().choosesFactor) return config.get("default.replication.factor");
    // A broker that is down gets its replica too. With one broker per core, placement would prefer a second broker of a
    // running machine to it, so the replica is added when the broker returns.
    if (config.get("broker.cores") !== "1") return automaticFactor(view.replicaPlaces);
    return automaticFactor([...view.image.brokers.values()].filter((one) => !isCordoned(one)).length);
  }

  /** Returns an error if `count` more partitions would exceed the limit per request, otherwise null. */
  #partitionLimitProblem(count: number): Refusal | null {
    if (this.#partitionCount + count <= MAX_PARTITIONS_PER_REQUEST) return null;
    return refuse(ErrorCode.POLICY_VIOLATION, "Excessively large number of partitions per request.");
  }
}

function assignedReplicas(view: ClusterView, topic: TopicRequest): readonly (readonly NodeId[])[] | Refusal {
  const conflict = (what: string) =>
    refuse(
      ErrorCode.INVALID_REQUEST,
      `A manual partition assignment was specified, but ${what} was not set to -1.`,
    );
  if (topic.replicationFactor !== -1) return conflict("replication factor");
  if (topic.numPartitions !== -1) return conflict("numPartitions");
  const replicas: NodeId[][] = [];
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (replicas[partitionIndex] !== undefined) {
      const message = `Found multiple manual partition assignments for partition ${partitionIndex}`;
      return refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
    }
    if (partitionIndex < 0 || partitionIndex >= topic.assignments.length) {
      const message = "partitions should be a consecutive 0-based integer sequence";
      return refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
    }
    const problem = assignmentProblem(view, brokerIds, {
      replicationFactor: topic.assignments[0]!.brokerIds.length,
    });
    if (problem !== null) return problem;
    replicas[partitionIndex] = brokerIds as NodeId[];
  }
  return replicas;
}

function describeConfigs(
  config: BrokerConfig,
  settings: ReadonlyMap<string, string>,
  hasAutomaticMinIsr: boolean,
): TopicResult["configs"] {
  return describeTopic(config, settings, { minIsr: hasAutomaticMinIsr ? AUTOMATIC_MIN_ISR : undefined }).map((
    row,
  ) => ({
    name: row.name,
    value: row.value,
    readOnly: row.isReadOnly,
    configSource: row.source,
    isSensitive: row.isSensitive,
  }));
}

// Creates new partitions: chooses their brokers or validates the client's assignment, and builds the metadata records.

/**
 * Chooses replicas for `count` new partitions among the registered brokers. The result is computed lazily, one
 * partition at a time.
 */
export function place(
  view: ClusterView,
  want: { readonly count: number; readonly replicationFactor: number },
  random: RandomBelow,
): Iterable<readonly NodeId[]> | Refusal {
  const brokers = [...view.image.brokers.values()].filter((broker) => !isCordoned(broker))
    .map((broker) => ({
      id: broker.id,
      rack: broker.rack,
      machine: machineOf(broker, view.listener),
      fenced: !view.isActive(broker.id),
    }));
  const placement = placeReplicas(brokers, want, random);
  return placement.ok
    ? placement.partitions
    : refuse(ErrorCode.INVALID_REPLICATION_FACTOR, placement.problem);
}

/**
 * Builds the records of new partitions, numbered from `first`, and yields after each one. The first active replica of
 * each partition becomes its leader. Returns an error if a partition has no active replica.
 */
export function* newPartitions(
  view: ClusterView,
  topicId: Uuid,
  partitions: { readonly first: number; readonly replicas: Iterable<readonly NodeId[]> },
): Generator<void, PartitionRecords | Refusal> {
  const records: PartitionRecords = [];
  const directories = new Map<NodeId, Uuid>();
  for (const [id, broker] of view.image.brokers) directories.set(id, directoryFor(broker));
  for (const replicas of partitions.replicas) {
    const partitionId = partitions.first + records.length;
    assert(
      new Set(replicas).size === replicas.length && replicas.every((id) => directories.has(id)),
      "the replicas of a new partition are on different registered brokers",
    );
    const isr = replicas.filter((id) => view.isActive(id));
    if (isr.length === 0) {
      return refuse(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `All brokers specified in the manual partition assignment for partition ${partitionId} are fenced or in ` +
          "controlled shutdown.",
      );
    }
    const partition: PartitionImage = {
      replicas,
      directories: replicas.map((id) => directories.get(id)!),
      isr,
      removingReplicas: [],
      addingReplicas: [],
      elr: [],
      lastKnownElr: [],
      leader: isr[0]!,
      leaderRecoveryState: 0,
      leaderEpoch: 0 as LeaderEpoch,
      partitionEpoch: 0,
    };
    records.push(partitionRecord({ id: topicId }, partitionId, partition));
    yield;
  }
  return records;
}

/** The rules for validating a partition's chosen replicas. */
interface AssignmentRules {
  /** The required number of replicas, which is the number that the topic's other partitions have. */
  readonly replicationFactor?: number;
  /**
   * The partition's current replicas. Unlike Kafka, Sluice lets the new assignment keep these replicas even if their
   * broker is cordoned (KIP-1066).
   */
  readonly current?: readonly number[];
}

/** Validates a manual replica assignment for one partition. Returns the error, or null. */
export function assignmentProblem(
  view: ClusterView,
  replicas: readonly number[],
  { replicationFactor, current = [] }: AssignmentRules,
): Refusal | null {
  const refuseAssignment = (why: string) =>
    refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, `The manual partition assignment includes ${why}`);
  if (replicas.length === 0) return refuseAssignment("an empty replica list.");
  const seen = new Set<number>();
  for (const id of replicas) {
    if (seen.has(id)) return refuseAssignment(`the broker ${id} more than once.`);
    seen.add(id);
    const broker = view.image.brokers.get(id as NodeId);
    if (broker === undefined) return refuseAssignment(`broker ${id}, but no such broker is registered.`);
    if (isCordoned(broker) && !current.includes(id)) {
      return refuseAssignment(`broker ${id}, but all its log directories are cordoned.`);
    }
  }
  if (replicationFactor !== undefined && replicas.length !== replicationFactor) {
    return refuseAssignment(
      `a partition with ${replicas.length} replica(s), but this is not consistent with previous partitions, ` +
        `which have ${replicationFactor} replica(s).`,
    );
  }
  return null;
}

// Decides the replicas and the leader with which a partition of a deleted topic comes back.

/** Leaves room for the elections that follow. */
const MAX_EPOCH = 2 ** 31 - 2 ** 20;

/**
 * The partition goes on as after an election among the replicas that have all its records. The others follow, and
 * truncate their logs by leader epoch. Of a reassignment that was running, the replicas with the records stay.
 */
function returningPartition(
  view: ClusterView,
  { partitions, replicationFactor, leaderEpoch }: UndeleteTopicRequest,
  index: number,
): PartitionImage | Refusal {
  const last = partitions[index]!;
  const { brokers } = view.image;
  if ([leaderEpoch, last.partitionEpoch].some((epoch) => epoch < 0 || epoch > MAX_EPOCH)) {
    return refuse(
      ErrorCode.INVALID_REQUEST,
      `The epochs of partition ${index} must be from 0 to ${MAX_EPOCH}.`,
    );
  }
  const registered = [...new Set(last.replicas as readonly NodeId[])].filter((id) => brokers.has(id));
  const complete = [...new Set(last.complete as readonly NodeId[])]
    .filter((id) => registered.includes(id) && view.isActive(id));
  const chosen = [...new Set([...complete, ...registered])].slice(0, Math.max(1, replicationFactor));
  const replicas = registered.filter((id) => chosen.includes(id));
  const isr = complete.filter((id) => chosen.includes(id));
  if (isr.length === 0) {
    return refuse(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `No running broker has the records of partition ${index}.`,
    );
  }
  return {
    replicas,
    directories: replicas.map((id) => directoryFor(brokers.get(id)!)),
    isr,
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: isr[0]!,
    leaderRecoveryState: 0,
    leaderEpoch: leaderEpoch + 1 as LeaderEpoch,
    partitionEpoch: last.partitionEpoch + 1,
  };
}
