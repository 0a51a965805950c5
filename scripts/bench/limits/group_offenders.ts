/** Groups that ask for more than others; see {@link file://./offenders.ts}. */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { syncGroup } from "../../../src/common/protocol/messages/14_sync_group.ts";
import { deleteGroups } from "../../../src/common/protocol/messages/42_delete_groups.ts";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { streamsGroupHeartbeat } from "../../../src/common/protocol/messages/88_streams_group_heartbeat.ts";
import { StreamThread, topologyOf } from "../../../tests/harness/streams_groups/thread.ts";
import {
  createThem,
  openClient,
  tally,
  type Target,
  topicNames,
  untilCoordinated,
} from "./offending_client.ts";
import { sleep } from "../peers/process.ts";

const REBALANCE_MS = 3_000;

/** Members of one group that come at the same time, and tell the others `metadata`. */
export async function largeGroup(target: Target, members: number, metadata: Uint8Array): Promise<string> {
  const groupId = "limits-large";
  await untilCoordinated(await openClient(target), [groupId]);
  const codes = Array.from({ length: members }, async () => {
    const connection = await openClient(target);
    const joined = await connection.send(joinGroup, {
      groupId,
      memberId: "",
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: REBALANCE_MS,
      protocolType: "limits",
      protocols: [{ name: "any", metadata }],
    }, { version: 3 });
    if (joined.errorCode !== ErrorCode.NONE) return joined.errorCode;
    const { memberId, generationId } = joined;
    const { errorCode } = await connection.send(syncGroup, {
      groupId,
      memberId,
      generationId,
      protocolType: "limits",
      protocolName: "any",
      assignments: [],
    });
    return errorCode;
  });
  return tally(await Promise.all(codes));
}

/** Groups that commit a position in every topic, and are deleted. */
export async function groupsThatGo(target: Target, count: number): Promise<string> {
  const topics = topicNames(target).map((name) => ({ name, partitions: 1 }));
  return await commitAndGo(target, topics, count);
}

/** Groups that commit the positions of one topic with very many partitions, and are deleted. */
export async function groupsOfLargeTopic(
  target: Target,
  { groups, partitions }: { readonly groups: number; readonly partitions: number },
): Promise<string> {
  return await commitAndGo(target, [{ name: "limits-partitions", partitions }], groups);
}

async function commitAndGo(
  target: Target,
  topics: readonly { readonly name: string; readonly partitions: number }[],
  count: number,
): Promise<string> {
  const connection = await openClient(target);
  const groups = Array.from({ length: count }, (_, index) => `limits-${index}`);
  await untilCoordinated(connection, groups);
  for (const { name, partitions } of topics.length === 1 ? topics : []) {
    await createThem(connection, [name], { partitions });
  }
  if (topics.length > 1) await createThem(connection, topics.map(({ name }) => name));
  const asked = topics.map(({ name, partitions }) => ({
    name,
    partitions: Array.from({ length: partitions }, (_, partitionIndex) => ({
      partitionIndex,
      committedOffset: 1,
      committedMetadata: "",
    })),
  }));
  const codes: number[] = [];
  for (const groupId of groups) {
    const answer = await connection.send(offsetCommit, { groupId, memberId: "", topics: asked }, {
      version: 8,
    });
    for (const { partitions } of answer.topics) for (const { errorCode } of partitions) codes.push(errorCode);
  }
  const { results } = await connection.send(deleteGroups, { groupsNames: groups });
  return `${tally(codes)}; ${tally(results.map(({ errorCode }) => errorCode))}`;
}

/** Consumers of the broker-side protocol (KIP-848) that join one group at once, and stay for some heartbeats. */
export async function manyConsumers(target: Target, count: number): Promise<string> {
  const groupId = "limits-consumers";
  const connection = await openClient(target);
  await untilCoordinated(connection, [groupId]);
  await createThem(connection, ["limits-consumed"], { partitions: count });
  const codes = Array.from({ length: count }, async () => {
    const memberId = crypto.randomUUID();
    let memberEpoch = 0;
    let owned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = [];
    for (let beat = 0; beat < 5; beat++) {
      const first = memberEpoch === 0;
      const answer = await connection.send(consumerGroupHeartbeat, {
        groupId,
        memberId,
        memberEpoch,
        rebalanceTimeoutMs: first ? REBALANCE_MS : -1,
        subscribedTopicNames: first ? ["limits-consumed"] : null,
        topicPartitions: owned,
      });
      if (answer.errorCode !== ErrorCode.NONE) return answer.errorCode;
      memberEpoch = answer.memberEpoch;
      owned = answer.assignment?.topicPartitions ?? owned;
      await sleep(500);
    }
    return ErrorCode.NONE;
  });
  return tally(await Promise.all(codes));
}

/** The first member of a streams group (KIP-1071), until it has all tasks of a large topology. */
export async function manyTasks(
  target: Target,
  { subtopologies, partitions }: { readonly subtopologies: number; readonly partitions: number },
): Promise<string> {
  const groupId = "limits-streams";
  const connection = await openClient(target);
  await untilCoordinated(connection, [groupId]);
  await createThem(connection, [groupId], { partitions });
  const topology = topologyOf(...new Array(subtopologies).fill({ sourceTopics: [groupId] }));
  const thread = new StreamThread({ groupId, memberId: "first", topology });
  while (thread.tasks.activeTasks!.length === 0) {
    await sleep(500);
    const response = await connection.send(streamsGroupHeartbeat, thread.request());
    if (response.errorCode !== ErrorCode.NONE) return tally([response.errorCode]);
    thread.hear(response);
  }
  return `${thread.names("activeTasks").length} tasks`;
}
