/** A broker reports in which log directories its replicas are (KIP-858). */

import assert from "node:assert/strict";
import type { ControllerChannel } from "../../../../../src/engine/broker/controller_link/controller_channel.ts";
import { DirectoryAssignments } from "../../../../../src/engine/broker/disks/directory_assignments.ts";
import type { Partition } from "../../../../../src/engine/broker/replica/partition.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import type { MetadataChange } from "../../../../../src/common/metadata/change.ts";
import type { MetadataImage } from "../../../../../src/common/metadata/image.ts";
import type { AssignReplicasToDirsRequest } from "../../../../../src/common/protocol/messages/73_assign_replicas_to_dirs.ts";
import { ManualTime } from "../../../../harness/log_world.ts";
import { NO_JITTER } from "../../../../harness/no_jitter.ts";

Deno.test("a broker sends AssignReplicasToDirs for its replicas after a metadata upgrade adds directory ids", async () => {
  const [topicId, directory] = ["t" as Uuid, "d" as Uuid];
  const topic = { id: topicId, name: "t", partitions: [{ replicas: [1], directories: [ZERO_UUID] }] };
  const sent: AssignReplicasToDirsRequest[] = [];
  const channel = {
    send: (_: unknown, request: AssignReplicasToDirsRequest) => {
      sent.push(request);
      return Promise.resolve({ errorCode: 0 });
    },
  };
  const time = new ManualTime();
  const assignments = new DirectoryAssignments({
    awaitedDirectory: () => undefined,
    openFailure: () => undefined,
    onKnown: () => {},
    channel: channel as unknown as ControllerChannel,
    logger: silentLogger,
    clock: time.clock,
    timers: time,
    random: NO_JITTER,
    broker: () => ({ id: 1, epoch: 5 }),
    image: () => ({ topics: { byId: new Map([[topicId, topic]]) } }) as unknown as MetadataImage,
    find: () => ({}) as Partition,
    directoryOf: () => directory,
  });
  assignments.onMetadata({ topics: new Map(), features: true } as unknown as MetadataChange);
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
  const partitions = [{ partitionIndex: 0 }];
  assert.deepEqual(sent, [{
    brokerId: 1,
    brokerEpoch: 5,
    directories: [{ id: directory, topics: [{ topicId, partitions }] }],
  }]);
});
