/** A member of a streams group (KIP-1071) on the wire, and the topologies that it joins with. */

import type {
  InternalTopic,
  Subtopology,
  Topology,
} from "../../../src/engine/coordinator/group/streams/topology.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import {
  streamsGroupHeartbeat,
  type StreamsGroupHeartbeatRequest,
} from "../../../src/common/protocol/messages/88_streams_group_heartbeat.ts";
import type { Decoded } from "../../../src/common/protocol/schema.ts";
import type { WireClient } from "../wire.ts";

export type Fields = Partial<StreamsGroupHeartbeatRequest>;
export type Answer = Decoded<typeof streamsGroupHeartbeat.response>;

export function internal(name: string, more: Partial<InternalTopic> = {}): InternalTopic {
  return { name, partitions: 0, replicationFactor: 0, topicConfigs: [], ...more };
}

/** A topology whose subtopologies have the ids "0", "1" and so on. */
export function topologyOf(...parts: Partial<Subtopology>[]): Topology {
  const subtopologies = parts.map((part, index) => ({
    subtopologyId: String(index),
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    ...part,
  }));
  return { epoch: 0, subtopologies };
}

/** Takes every assignment at once, and reports it with its next heartbeat, as a stream thread does. */
export class StreamThread {
  /** The fields of its join. */
  readonly identity: Fields & { readonly groupId: string; readonly memberId: string };
  epoch = 0;
  tasks: Pick<StreamsGroupHeartbeatRequest, "activeTasks" | "standbyTasks" | "warmupTasks"> = NO_TASKS;
  #endpointsEpoch = -1;

  constructor(identity: StreamThread["identity"]) {
    this.identity = identity;
  }

  request(fields: Fields = {}): StreamsGroupHeartbeatRequest {
    const { groupId, memberId, instanceId = null } = this.identity;
    return {
      groupId,
      memberId,
      instanceId,
      memberEpoch: this.epoch,
      endpointInformationEpoch: this.#endpointsEpoch,
      rackId: null,
      rebalanceTimeoutMs: -1,
      topology: null,
      processId: null,
      userEndpoint: null,
      clientTags: null,
      taskOffsets: null,
      taskEndOffsets: null,
      shutdownApplication: false,
      ...this.tasks,
      ...this.epoch === 0 &&
        { rebalanceTimeoutMs: 30_000, processId: memberId, clientTags: [], ...this.identity },
      ...fields,
    };
  }

  hear(
    answer: Pick<Answer, "errorCode" | "memberEpoch" | "endpointInformationEpoch" | keyof typeof NO_TASKS>,
  ): void {
    if (answer.errorCode !== ErrorCode.NONE) return;
    const { memberEpoch, activeTasks, standbyTasks, warmupTasks } = answer;
    if (memberEpoch < 0) return this.giveUp();
    this.epoch = memberEpoch;
    this.#endpointsEpoch = answer.endpointInformationEpoch;
    if (activeTasks) this.tasks = { activeTasks, standbyTasks, warmupTasks };
  }

  giveUp(): void {
    this.epoch = 0;
    this.tasks = NO_TASKS;
  }

  async beat(client: WireClient, fields: Fields = {}, version = 1): Promise<Answer> {
    const answer = await client.send(streamsGroupHeartbeat, version, this.request(fields));
    this.hear(answer);
    return answer;
  }

  /** The role of each of its tasks, by the task's name. */
  get roles(): Map<string, "active" | "standby"> {
    return new Map<string, "active" | "standby">([
      ...this.names("standbyTasks").map((task) => [task, "standby"] as const),
      ...this.names("activeTasks").map((task) => [task, "active"] as const),
    ]);
  }

  /** The names of its tasks in one role, as Kafka Streams writes them: "0_1" is partition 1 of subtopology 0. */
  names(role: keyof typeof NO_TASKS): string[] {
    return this.tasks[role]!.flatMap(({ subtopologyId, partitions }) =>
      partitions.map((one) => `${subtopologyId}_${one}`)
    ).sort();
  }
}

const NO_TASKS = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
