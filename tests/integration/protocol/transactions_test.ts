/**
 * Transactions over the wire: what clients get wrong is refused with Kafka's error codes and changes nothing, and
 * whatever is open is ended. SLUICE_TEST_BROKER runs the same against Apache Kafka. What the coordinator decides is in
 * tests/transcripts/transaction.
 */

import assert from "node:assert/strict";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../../src/common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { describeTransactions } from "../../../src/common/protocol/messages/65_describe_transactions.ts";
import { batch, valuesIn } from "../../harness/batches.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { busyCodes, createTopic, freshTopic } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

const shared = sharedBroker({
  args: ["--set", "transaction.abort.timed.out.transaction.cleanup.interval.ms=50"],
});

interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Asks until the answer is no longer that the broker is busy. */
async function settled<T>(ask: () => Promise<T>, codeOf: (answer: T) => number): Promise<T> {
  let answer = await ask();
  await until(
    async () => !busyCodes.has(codeOf(answer)) || !busyCodes.has(codeOf(answer = await ask())),
    "an answer",
  );
  return answer;
}

/** A client of the first protocol (`version` 0) or the second (2). */
class Client {
  readonly wire: WireClient;
  readonly transactionalId: string;
  readonly version: 0 | 2;
  producer: Producer = { producerId: -1, producerEpoch: -1 };
  #sequence = 0;

  constructor(wire: WireClient, transactionalId: string, version: 0 | 2) {
    this.wire = wire;
    this.transactionalId = transactionalId;
    this.version = version;
  }

  async begin(timeoutMs = 60_000): Promise<this> {
    const { transactionalId } = this;
    await this.wire.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] });
    const request = { transactionalId, transactionTimeoutMs: timeoutMs };
    const answer = await settled(
      () => this.wire.send(initProducerId, 4, request),
      ({ errorCode }) => errorCode,
    );
    assert.equal(errorInfo(answer.errorCode).name, "NONE");
    this.producer = { ...answer, producerId: Number(answer.producerId) };
    this.#sequence = 0;
    return this;
  }

  async add(topic: string, partitions: readonly number[], producer = this.producer): Promise<string[]> {
    const request = {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [...partitions] }],
    };
    const { resultsByTopicV3AndBelow = [] } = await settled(
      () => this.wire.send(addPartitionsToTxn, 3, request),
      (answer) => answer.resultsByTopicV3AndBelow![0]!.resultsByPartition[0]!.partitionErrorCode,
    );
    return resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) =>
      resultsByPartition.map(({ partitionErrorCode }) => errorInfo(partitionErrorCode).name)
    );
  }

  async produce(topic: string, value: string, options: Partial<Producer> & { id?: string | null } = {}) {
    const { id = this.transactionalId } = options;
    const { producerId, producerEpoch } = { ...this.producer, ...options };
    const records = batch([value], {
      producerId,
      producerEpoch,
      baseSequence: this.#sequence,
      isTransactional: true,
    });
    const request = {
      transactionalId: id,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    };
    const { errorCode } = await settled(
      async () => {
        const { responses } = await this.wire.send(produce, this.version === 2 ? 12 : 11, request);
        return responses[0]!.partitionResponses[0]!;
      },
      (answer) => answer.errorCode,
    );
    if (errorCode === ErrorCode.NONE) this.#sequence++;
    return errorInfo(errorCode).name;
  }

  async end(committed: boolean, producer = this.producer): Promise<string> {
    const { errorCode, producerId, producerEpoch } = await this.wire.send(
      endTxn,
      this.version === 2 ? 5 : 4,
      {
        transactionalId: this.transactionalId,
        ...producer,
        committed,
      },
    );
    if (errorCode === ErrorCode.NONE && this.version === 2) {
      if (producerEpoch !== this.producer.producerEpoch) this.#sequence = 0;
      this.producer = { producerId: Number(producerId), producerEpoch };
    }
    return errorInfo(errorCode).name;
  }
}

/** What a consumer of committed records is sent of a partition; its library leaves out what was aborted. */
async function committed(wire: WireClient, topic: string): Promise<string> {
  const { responses } = await wire.send(fetch, 12, {
    replicaId: -1,
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel: 1,
    topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }],
    forgottenTopicsData: [],
  });
  const partition = responses[0]!.partitions[0]!;
  const values = valuesIn(partition.records).filter((value) => value !== null && /^[a-z]/.test(value));
  return `${values.join(" ")}, ${partition.abortedTransactions?.length ?? 0} aborted`;
}

async function stateOf(wire: WireClient, transactionalId: string): Promise<string> {
  const { transactionStates } = await wire.send(describeTransactions, 0, {
    transactionalIds: [transactionalId],
  });
  return transactionStates[0]!.transactionState;
}

function transactionTest(name: string, fn: (wire: WireClient, topic: string) => Promise<void>): void {
  Deno.test(`transactions: ${name}`, async () => {
    using wire = await WireClient.connect(shared.address);
    const topic = freshTopic("txn");
    await createTopic(wire, topic, { partitions: 2 });
    await fn(wire, topic);
  });
}

for (const version of [0, 2] as const) {
  const protocol = version === 0 ? "first" : "second";

  transactionTest(
    `with the ${protocol} transaction protocol version, one producer can commit, abort and commit successive transactions`,
    async (wire, topic) => {
      const client = await new Client(wire, topic, version).begin();
      for (const [value, isCommit] of [["one", true], ["two", false], ["three", true]] as const) {
        if (version === 0) assert.deepEqual(await client.add(topic, [0]), ["NONE"]);
        assert.equal(await client.produce(topic, value), "NONE");
        assert.equal(await client.end(isCommit), "NONE");
      }
      await becomes(() => committed(wire, topic), "one two three, 1 aborted");
    },
  );

  transactionTest(
    `with the ${protocol} transaction protocol version, a fenced producer can neither append nor commit`,
    async (wire, topic) => {
      const old = await new Client(wire, topic, version).begin();
      if (version === 0) await old.add(topic, [0]);
      assert.equal(await old.produce(topic, "old"), "NONE");
      const client = await new Client(wire, topic, version).begin();
      assert.equal(await old.produce(topic, "zombie"), "INVALID_PRODUCER_EPOCH");
      assert.equal(await old.end(true), "PRODUCER_FENCED");
      if (version === 0) assert.deepEqual(await client.add(topic, [0]), ["NONE"]);
      assert.equal(await client.produce(topic, "new"), "NONE");
      assert.equal(await client.end(true), "NONE");
      await becomes(() => committed(wire, topic), "old new, 1 aborted");
    },
  );
}

transactionTest(
  "a producer can write to its next transaction immediately after EndTxn, while the previous one is still completing",
  async (wire, topic) => {
    const client = await new Client(wire, topic, 2).begin();
    for (let count = 0; count < 200; count++) {
      assert.equal(await client.produce(topic, "next"), "NONE", `transaction ${count}`);
      assert.equal(await client.end(true), "NONE");
    }
  },
);

transactionTest(
  "a transactional produce to a partition that was not added to the transaction gets TRANSACTION_ABORTABLE (KIP-890)",
  async (wire, topic) => {
    const client = await new Client(wire, topic, 0).begin();
    assert.equal(await client.produce(topic, "stray"), "TRANSACTION_ABORTABLE");
    assert.deepEqual(await client.add(topic, [1]), ["NONE"]);
    assert.equal(await client.produce(topic, "stray"), "TRANSACTION_ABORTABLE");
    assert.equal(await client.produce(topic, "stray", { id: null }), "TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
    assert.equal(await client.produce(topic, "stray", { id: "unknown" }), "INVALID_PRODUCER_ID_MAPPING");
    assert.deepEqual(await client.add(topic, [0]), ["NONE"]);
    assert.equal(await client.produce(topic, "known"), "NONE");
    assert.equal(await client.end(true), "NONE");
    await becomes(() => stateOf(wire, topic), "CompleteCommit");
    assert.equal(await client.produce(topic, "late"), "TRANSACTION_ABORTABLE");
    await becomes(() => committed(wire, topic), "known, 0 aborted");
  },
);

transactionTest(
  "AddPartitionsToTxn with an unknown partition adds no partition, and the valid ones get OPERATION_NOT_ATTEMPTED",
  async (wire, topic) => {
    const client = await new Client(wire, topic, 0).begin();
    assert.deepEqual(await client.add(topic, [0, 7]), [
      "OPERATION_NOT_ATTEMPTED",
      "UNKNOWN_TOPIC_OR_PARTITION",
    ]);
    assert.deepEqual(await client.add("__consumer_offsets", [0]), ["TOPIC_AUTHORIZATION_FAILED"]);
    assert.equal(await client.end(true), "INVALID_TXN_STATE");
    const { producerId, producerEpoch } = client.producer;
    assert.deepEqual(await client.add(topic, [0], { producerId, producerEpoch: producerEpoch + 1 }), [
      "PRODUCER_FENCED",
    ]);
    assert.deepEqual(
      await client.add(topic, [0], { producerId: producerId + 9_999, producerEpoch }),
      ["INVALID_PRODUCER_ID_MAPPING"],
    );
  },
);

transactionTest("a timed-out transaction is aborted, and cannot be committed later", async (wire, topic) => {
  const client = await new Client(wire, topic, 2).begin(100);
  assert.equal(await client.produce(topic, "slow"), "NONE");
  await becomes(() => stateOf(wire, topic), "CompleteAbort");
  assert.equal(await client.end(true), "PRODUCER_FENCED");
  assert.equal(await client.produce(topic, "slower"), "INVALID_PRODUCER_EPOCH");
  await becomes(() => committed(wire, topic), "slow, 1 aborted");
});

transactionTest(
  "committing a transaction with 1,000 partitions reaches the CompleteCommit state",
  async (wire) => {
    const topic = freshTopic("wide");
    await createTopic(wire, topic, { partitions: 1_000 });
    const client = await new Client(wire, topic, 0).begin();
    const all = Array.from({ length: 1_000 }, (_, index) => index);
    assert.deepEqual(new Set(await client.add(topic, all)), new Set(["NONE"]));
    assert.equal(await client.produce(topic, "wide"), "NONE");
    const request = { transactionalId: topic, ...client.producer, groupId: topic };
    const offsets = await settled(() => wire.send(addOffsetsToTxn, 3, request), ({ errorCode }) => errorCode);
    assert.equal(offsets.errorCode, ErrorCode.NONE);
    assert.equal(await client.end(true), "NONE");
    await becomes(() => stateOf(wire, topic), "CompleteCommit");
  },
);

Deno.test({
  name:
    "transactions: the CLI lists, describes and aborts transactions, and produces a file atomically in one transaction",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    using wire = await WireClient.connect(shared.address);
    const topic = freshTopic("cli");
    await createTopic(wire, topic);
    const sluice = commands(shared, { usesVariable: true, isProcess: true }).run;
    const client = await new Client(wire, topic, 2).begin();
    assert.equal(await client.produce(topic, "left"), "NONE");
    const listed = await sluice(["transaction", "list", "--state", "ongoing"]);
    assert.match(listed.stdout, new RegExp(`^${topic}\tOngoing\t`, "m"));
    const ended = await new Client(wire, `${topic}-ended`, 2).begin();
    assert.equal(await ended.produce(topic, "ended"), "NONE");
    assert.equal(await ended.end(false), "NONE");
    await becomes(() => stateOf(wire, `${topic}-ended`), "CompleteAbort");
    const long = await sluice(["transaction", "list", "--open-for", "1ms"]);
    assert.match(long.stdout, new RegExp(`^${topic}\tOngoing\t`, "m"));
    assert.doesNotMatch(long.stdout, /Complete|Empty/);
    const chosen = await sluice(["transaction", "list", "--open-for", "1ms", "--state", "completeabort"]);
    assert.match(chosen.stdout, new RegExp(`^${topic}-ended\tCompleteAbort\t`, "m"));
    const described = await sluice(["transaction", "describe", topic, "nobody"]);
    assert.match(described.stdout, new RegExp(`^${topic}\tOngoing\t.*\t${topic}:0$`, "m"));
    assert.match(described.stderr, /describe transaction "nobody": there is no such id/);
    assert.equal((await sluice(["transaction", "abort", topic])).code, 0);
    assert.equal(await client.end(true), "PRODUCER_FENCED");
    const whole = await sluice(["produce", topic, "--transaction"], "a\nb\n");
    assert.equal(whole.code, 0, whole.stderr);
    const torn = await sluice(["produce", topic, "--transaction", "--format", "json"], '{"value":"c"}\nno\n');
    assert.equal(torn.code, 1);
    assert.match(torn.stderr, /1 of 2 records were not stored, so the transaction was aborted/);
    await becomes(() => committed(wire, topic), "left ended a b c, 3 aborted");
    const last = async (...words: string[]) => (await sluice(["consume", topic, "--exit", ...words])).stdout;
    assert.equal(await last("--from", "-3", "--uncommitted"), "a\nb\nc\n");
    assert.equal(await last("--from", "-1"), "b\n");
  },
});

Deno.test({
  name:
    "transactions: the CLI can produce in and abort transactions when transaction.max.timeout.ms is only 20 s",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using node = await startNode({ "transaction.max.timeout.ms": "20000" });
    using wire = await WireClient.connect(node.address);
    const topic = freshTopic("short");
    await createTopic(wire, topic);
    const sluice = commands(node, { usesVariable: true, isProcess: true }).run;
    const client = await new Client(wire, topic, 2).begin(15_000);
    assert.equal(await client.produce(topic, "left"), "NONE");
    const aborted = await sluice(["transaction", "abort", topic]);
    assert.equal(aborted.code, 0, aborted.stderr);
    assert.equal(await client.end(true), "PRODUCER_FENCED");
    const { transactionStates } = await wire.send(describeTransactions, 0, { transactionalIds: [topic] });
    assert.equal(transactionStates[0]!.transactionTimeoutMs, 15_000);
    const whole = await sluice(["produce", topic, "--transaction"], "a\n");
    assert.equal(whole.code, 0, whole.stderr);
    await becomes(() => committed(wire, topic), "left a, 1 aborted");
  },
});
