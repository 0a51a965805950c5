/**
 * A member of a streams group (KIP-1071). Its topology has one stateful subtopology, whose source topic is also its
 * changelog, as for a table. It reads the partitions of its active tasks, and only reports its standbys.
 */

import { streamsGroupHeartbeat } from "../../../../src/common/protocol/messages/88_streams_group_heartbeat.ts";
import { internal, topologyOf } from "../../../harness/streams_groups/thread.ts";
import { HeartbeatMembership, REBALANCE_TIMEOUT_MS, type Told } from "./heartbeat_membership.ts";

export class StreamsMembership extends HeartbeatMembership {
  readonly #processId = `process-${this.options.prng.below(3)}`;
  #standbys: readonly number[] = [];

  protected async heartbeat(memberEpoch: number, partitions: readonly number[]): Promise<Told | null> {
    const { groupId, memberId, topic: { name } } = this;
    if (memberEpoch === 0) this.#standbys = [];
    const tasks = (some: readonly number[]) =>
      some.length === 0 ? [] : [{ subtopologyId: "0", partitions: [...some] }];
    const response = await this.session.sendToCoordinator(groupId, streamsGroupHeartbeat, {
      groupId,
      memberId,
      memberEpoch,
      endpointInformationEpoch: 0,
      processId: this.#processId,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      topology: memberEpoch === 0
        ? topologyOf({ sourceTopics: [name], stateChangelogTopics: [internal(name)] })
        : null,
      activeTasks: tasks(partitions),
      standbyTasks: tasks(this.#standbys),
      warmupTasks: [],
    });
    if (response === null) return null;
    if (response.standbyTasks !== null) this.#standbys = response.standbyTasks[0]?.partitions ?? [];
    return { ...response, assigned: response.activeTasks && (response.activeTasks[0]?.partitions ?? []) };
  }
}
