/** Only requests that need a new producer id depend on the controller, which gives them out (KIP-730). */

import assert from "node:assert/strict";
import {
  TransactionCoordinator,
  type TransactionCoordinatorParts,
} from "../../../../src/engine/broker/transactions/transaction_coordinator.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { TRANSACTIONS_TOPIC } from "../../../../src/common/core/topic_names.ts";
import type { MetadataChange } from "../../../../src/common/metadata/change.ts";
import { systemClock, systemTimers } from "../../../../src/common/platform/adapters/system_time.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { until } from "../../../harness/eventually.ts";
import { replicaOn, stateOf } from "../../../harness/replica.ts";

const ids = { isEmpty: true, next: 0, refill: () => Promise.resolve(ErrorCode.NONE) };
const producerIds = {
  get isEmpty() {
    return ids.isEmpty;
  },
  take: () => ids.isEmpty ? null : ids.next++,
  refill: () => ids.refill(),
};

Deno.test("transactions: InitProducerId for a known transactional id bumps its epoch even while no new producer id is available", async () => {
  const { partition } = await replicaOn(1, stateOf({ replicas: [1] }));
  const coordinator = new TransactionCoordinator({
    producerIds,
    metadata: { topic: () => ({ partitions: [{ leader: 1 }] }), image: { features: new Map() } },
    replicas: { find: () => partition, isAwaited: () => false },
    config: BrokerConfig.of({}),
    clock: systemClock,
    timers: systemTimers,
    logger: silentLogger,
    local: {},
  } as unknown as TransactionCoordinatorParts);
  const topics = new Map([["id", { name: TRANSACTIONS_TOPIC, partitions: [0] }]]);
  coordinator.shards.onMetadata({ topics } as unknown as MetadataChange);
  await until(() => coordinator.shards.shardOf("x")?.isLoaded === true, "the shard is loaded");
  const init = (expected: { producerId: number; producerEpoch: number } | null) =>
    coordinator.ask({ type: "initProducerId", transactionalId: "x", timeoutMs: 1000, expected });

  ids.refill = () => {
    ids.isEmpty = false;
    return Promise.resolve(ErrorCode.NONE);
  };
  assert.deepEqual(await init(null), { errorCode: ErrorCode.NONE, producerId: 0, producerEpoch: 0 });

  ids.isEmpty = true;
  ids.refill = () => new Promise(() => {});
  assert.deepEqual(await init(null), { errorCode: ErrorCode.NONE, producerId: 0, producerEpoch: 1 });
  coordinator.shards.stop();
});
