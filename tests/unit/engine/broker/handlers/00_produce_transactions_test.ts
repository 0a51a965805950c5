/** What a transaction may write to some partitions while the coordinator is asked about another (KIP-890). */

import assert from "node:assert/strict";
import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { produceApi } from "../../../../../src/engine/broker/handlers/00_produce.ts";
import type { AppendOptions } from "../../../../../src/engine/log/append/append_result.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { BrokerCounters, Traffic } from "../../../../../src/common/metrics/traffic.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { ProduceResponse } from "../../../../../src/common/protocol/messages/00_produce.ts";
import { txnMarkerBatch } from "../../../../../src/common/records/txn_marker.ts";
import type { Access } from "../../../../../src/engine/server/access/access.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import { openAccess } from "../../../../harness/access.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { answerOf } from "../../../../harness/handler.ts";
import { appended, batchOf, openTinyLog } from "../../../../harness/log_world.ts";
import { plainAdmission } from "../../../../harness/replica.ts";

const leader = { leaderEpoch: 0 };
const producer = { producerId: 5, producerEpoch: 0 };

function record(baseSequence: number): Uint8Array {
  return batchOf(["a"], { ...producer, baseSequence, isTransactional: true });
}

function partitionOn(log: PartitionLog) {
  return {
    log,
    hasEnoughInSync: true,
    tier: null,
    settings: { admission: plainAdmission },
    traffic: new Traffic(),
    onAcknowledged() {},
    append: (records: Uint8Array, options: AppendOptions) => log.append(records, { ...options, ...leader }),
    state: { replicas: [1] },
  };
}

/** Sends a record to each of two partitions. */
async function resultsOf(
  leaderOf: (index: number) => ReturnType<typeof partitionOn> | number,
  { access = openAccess, verify = () => {}, answer = ErrorCode.NONE }: {
    readonly access?: Pick<Access, "isRestricted" | "has" | "allows">;
    /** Happens before the coordinator answers. */
    readonly verify?: () => void;
    readonly answer?: number;
  },
) {
  const broker = {
    replicas: {
      leaderOf: (_: string, index: number) => leaderOf(index),
      find: () => undefined,
      directoryOf: () => "data",
      configOf: () => undefined,
      counters: new BrokerCounters(),
    },
    access,
    config: { get: () => false },
    diskGuard: { admits: () => true },
    transactions: {
      verify: () => {
        verify();
        return Promise.resolve(answer);
      },
    },
    hasLease: () => true,
  } as unknown as BrokerContext;
  const partitionData = [{ index: 0, records: record(1) }, { index: 1, records: record(0) }];
  const request = {
    transactionalId: "x",
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: "t", partitionData }],
  };
  const context = { apiVersion: 9, connection: { closed: false } };
  const response: ProduceResponse = await answerOf(handlerOf(produceApi, broker), request, context);
  return response.responses[0]!.partitionResponses;
}

async function produceTo(...args: Parameters<typeof resultsOf>): Promise<number[]> {
  return (await resultsOf(...args)).map((one) => one.errorCode);
}

async function twoPartitions() {
  const logs = [await openTinyLog(new CrashDisk()), await openTinyLog(new CrashDisk())];
  return logs.map(({ log }) => partitionOn(log));
}

Deno.test("produce: a batch gets INVALID_TXN_STATE if its transaction ends while the partition is being verified", async () => {
  const partitions = await twoPartitions();
  const { log } = partitions[0]!;
  appended(log.append(record(0), leader));
  const marker = txnMarkerBatch({ ...producer, committed: false, coordinatorEpoch: 0, timestamp: 1000 });
  const codes = await produceTo((index) => partitions[index]!, {
    verify: () => void appended(log.append(marker, { ...leader, origin: "coordinator" })),
  });
  assert.deepEqual(codes, [ErrorCode.INVALID_TXN_STATE, ErrorCode.NONE]);
  assert.equal(log.producers.ongoingTxns, 0);
});

Deno.test("produce: a transactional batch gets NOT_LEADER_OR_FOLLOWER if the broker became leader only during verification", async () => {
  const partitions = await twoPartitions();
  let isLed = false;
  const codes = await produceTo(
    (index) => index === 1 || isLed ? partitions[index]! : ErrorCode.NOT_LEADER_OR_FOLLOWER,
    { verify: () => void (isLed = true) },
  );
  assert.deepEqual(codes, [ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.NONE]);
  assert.equal(partitions[0]!.log.producers.ongoingTxns, 0);
});

Deno.test("produce: OPERATION_NOT_ATTEMPTED from transaction verification is returned as the retriable NOT_ENOUGH_REPLICAS", async () => {
  const partitions = await twoPartitions();
  const codes = await produceTo((index) => partitions[index]!, { answer: ErrorCode.OPERATION_NOT_ATTEMPTED });
  assert.deepEqual(codes, [ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_ENOUGH_REPLICAS]);
});

Deno.test("produce: a refusal for an unavailable transaction coordinator does not blame the partition's replicas", async () => {
  const partitions = await twoPartitions();
  const [result] = await resultsOf((index) => partitions[index]!, { answer: ErrorCode.NETWORK_EXCEPTION });
  assert.equal(result!.errorCode, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.match(result!.errorMessage ?? "", /transaction coordinator is unavailable/);
});

Deno.test("produce: a topic that a client may not write to is not added to its transaction", async () => {
  const partitions = await twoPartitions();
  let asked = 0;
  const access = { isRestricted: false, has: () => false, allows: () => false };
  const codes = await produceTo((index) => partitions[index]!, { access, verify: () => void asked++ });
  assert.deepEqual(codes, [ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.TOPIC_AUTHORIZATION_FAILED]);
  assert.equal(asked, 0);
});
