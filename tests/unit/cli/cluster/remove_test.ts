/** `sluice cluster remove` while connections break. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { describeConfigs } from "../../../../src/common/protocol/messages/32_describe_configs.ts";
import { describeLogDirs } from "../../../../src/common/protocol/messages/35_describe_log_dirs.ts";
import { listPartitionReassignments } from "../../../../src/common/protocol/messages/46_list_partition_reassignments.ts";
import { describeQuorum } from "../../../../src/common/protocol/messages/55_describe_quorum.ts";
import { describeCluster } from "../../../../src/common/protocol/messages/60_describe_cluster.ts";
import { unregisterBroker } from "../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { FakeCluster } from "../../client/fake_cluster.ts";
import { runProgram } from "../fake_process.ts";

Deno.test("cluster remove: succeeds if the first request removed the broker but its response was lost", async () => {
  const fake = new FakeCluster();
  const [{ host, port }] = fake.addresses as [{ host: string; port: number }];
  const brokers = [0, 3].map((brokerId) => ({ brokerId, host, port, rack: null, isFenced: brokerId === 3 }));
  let asked = 0;
  fake.handle(describeCluster, () => ({ errorCode: 0, clusterId: "fake", controllerId: 0, brokers }));
  fake.handle(describeQuorum, () => {
    const partition = { partitionIndex: 0, errorCode: 0, leaderId: 0, leaderEpoch: 1, highWatermark: 9 };
    const partitions = [{ ...partition, currentVoters: [{ replicaId: 0, logEndOffset: 9 }], observers: [] }];
    return { errorCode: 0, topics: [{ topicName: "__cluster_metadata", partitions }], nodes: [] };
  });
  fake.handle(listPartitionReassignments, () => ({ errorCode: 0, errorMessage: null, topics: [] }));
  fake.handle(describeLogDirs, () => ({ results: [] }));
  fake.handle(describeConfigs, () => ({
    results: [{ errorCode: 0, errorMessage: null, resourceType: 4, resourceName: "0", configs: [] }],
  }));
  fake.handle(unregisterBroker, () => ({
    errorCode: ++asked === 1 ? 0 : ErrorCode.BROKER_ID_NOT_REGISTERED,
    errorMessage: null,
  }));
  fake.onRequest = (api) => api === unregisterBroker && asked === 0 ? "store and close" : undefined;
  const { code, stderr } = await runProgram(
    { args: ["cluster", "remove", "3", "-b", `${host}:${port}`] },
    fake.network,
  );
  assert.deepEqual([code, asked], [0, 2], stderr);
  fake.close();
});
