/**
 * The requests with which clients find their way to a bare node's partitions. They are rare, so they use Sluice's codec.
 * Every topic "service-N" exists, no leader ever changes, and every group has two members that join once.
 */

import { ByteReader, ByteWriter } from "../../../src/common/core/bytes/bytes.ts";
import { codecOf, isFlexible } from "../../../src/common/protocol/codec.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { syncGroup } from "../../../src/common/protocol/messages/14_sync_group.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";

export const NODES = 3;
export const PARTITIONS = 6;
const MEMBERS = 2;
const host = "127.0.0.1";

/** The only version of each API, by key: the last one without compact strings, which is the easiest to parse. */
const VERSIONS = { 0: 8, 1: 11, 2: 5, 3: 8, 8: 7, 9: 5, 10: 2, 11: 5, 12: 3, 14: 3, 22: 1 };

const serviceOf = (name) => Number(/\d+/.exec(name)[0]);

/** Returns a function that takes an API key, its version and the request's body, and resolves with the response's body. */
export function controlPlane(ports) {
  const groups = new Map();
  const nodeOf = (nodeId) => ({ nodeId, host, port: ports[nodeId], rack: null });
  const nodeIds = ports.map((_, nodeId) => nodeId);
  const eachPartition = (topics, resultOf) =>
    topics.map(({ name, partitions, partitionIndexes }) => ({
      name,
      partitions: (partitionIndexes ?? partitions.map((one) => one.partitionIndex))
        .map((partitionIndex) => ({ partitionIndex, errorCode: 0, ...resultOf })),
    }));

  const describe = ({ name }) => ({
    name,
    errorCode: 0,
    partitions: Array.from({ length: PARTITIONS }, (_, partitionIndex) => ({
      partitionIndex,
      errorCode: 0,
      leaderId: (serviceOf(name) + partitionIndex) % NODES,
      leaderEpoch: 0,
      replicaNodes: nodeIds,
      isrNodes: nodeIds,
      offlineReplicas: [],
    })),
  });

  async function join({ groupId, protocols: [protocol] }) {
    if (!groups.has(groupId)) {
      groups.set(groupId, {
        members: [],
        joined: Promise.withResolvers(),
        assigned: Promise.withResolvers(),
      });
    }
    const { members, joined } = groups.get(groupId);
    if (members.length === MEMBERS) throw new Error(`the group ${groupId} rebalances`);
    const memberId = `member-${members.length}`;
    if (members.push({ memberId, groupInstanceId: null, metadata: protocol.metadata }) === MEMBERS) {
      joined.resolve();
    }
    await joined.promise;
    const leader = members[0].memberId;
    const shown = memberId === leader ? members : [];
    return { errorCode: 0, generationId: 1, protocolName: protocol.name, leader, memberId, members: shown };
  }

  async function sync({ groupId, memberId, assignments }) {
    const { assigned } = groups.get(groupId);
    if (assignments.length > 0) assigned.resolve(assignments);
    const { assignment } = (await assigned.promise).find((one) => one.memberId === memberId);
    return { errorCode: 0, assignment };
  }

  const apiKeys = Object.entries(VERSIONS).map(([key, version]) => ({
    apiKey: Number(key),
    minVersion: version,
    maxVersion: version,
  }));
  const handlers = [
    [apiVersions, () => ({ errorCode: 0, apiKeys })],
    [metadata, ({ topics }) => ({
      brokers: nodeIds.map(nodeOf),
      clusterId: "bare",
      controllerId: 0,
      topics: (topics ?? []).map(describe),
    })],
    [initProducerId, () => ({ errorCode: 0, producerId: 1, producerEpoch: 0 })],
    [findCoordinator, ({ key }) => ({ errorCode: 0, errorMessage: null, ...nodeOf(serviceOf(key) % NODES) })],
    [joinGroup, join],
    [syncGroup, sync],
    [offsetFetch, ({ topics }) => ({ topics: eachPartition(topics, { committedOffset: -1, metadata: "" }) })],
    [offsetCommit, ({ topics }) => ({ topics: eachPartition(topics, {}) })],
    [listOffsets, ({ topics }) => ({ topics: eachPartition(topics, { offset: 0, timestamp: -1 }) })],
  ];

  return async (apiKey, version, body) => {
    const [api, handle] = handlers.find(([{ key }]) => key === apiKey);
    const reader = new ByteReader(body);
    if (isFlexible(api.request, version)) reader.skipTaggedFields();
    const writer = new ByteWriter(256);
    codecOf(api.response, version).encode(writer, await handle(codecOf(api.request, version).decode(reader)));
    return writer.written;
  };
}
