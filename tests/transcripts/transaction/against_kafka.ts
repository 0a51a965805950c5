/**
 * Asks a real Apache Kafka what the transcripts ask our shard, and prints where the answers differ. For whoever
 * changes the coordinator; it needs Java and Kafka's jars (see scripts/golden). Producer ids are translated, and what
 * Kafka answers CONCURRENT_TRANSACTIONS is asked again, as a client would. A transcript is followed up to the first
 * command that a real broker cannot be given (its log, its clock).
 * `deno run -A tests/transcripts/transaction/against_kafka.ts [name.txt...]`
 */

import type {
  TransactionRequest,
  TransactionResponse,
} from "../../../src/engine/coordinator/transaction/types.ts";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { type JavaTools, prepareJava } from "../../../scripts/golden/java.ts";
import { startRealKafka } from "../../../scripts/golden/real_kafka.ts";
import { busyCodes } from "../../harness/requests.ts";
import { type Command, commandsOf, parseCommand } from "../commands.ts";
import { call } from "../real_call.ts";
import { TransactionDriver } from "./driver.ts";
import { formatResponse, parseRequest, producerOf, topicsOf } from "./runner.ts";

const folder = new URL("./", import.meta.url);
const TIMEOUT_MS = 5_000;
class Comparison {
  readonly #port: number;
  readonly #prefix: string;
  readonly #driver: TransactionDriver;
  /** Our producer ids to the broker's. */
  readonly #producerIds = new Map<number, number>([[-1, -1]]);
  #ours: TransactionResponse | undefined;
  same = 0;
  different = 0;

  constructor(port: number, prefix: string) {
    this.#port = port;
    this.#prefix = prefix;
    this.#driver = new TransactionDriver(
      {},
      ({ replies }) => this.#ours = replies[0]?.response ?? this.#ours,
    );
    this.#driver.step({ type: "loaded" });
  }

  async run(text: string): Promise<void> {
    for (const line of commandsOf(text)) {
      const command = parseCommand(line);
      // Its log and its markers are written at once, so ours are, too.
      if (["show", "log", "appended", "markers", "written"].includes(command.verb)) continue;
      const outcome = command.verb === "look" ? await this.#look(command) : await this.#ask(command);
      if (outcome === null) return console.log(`  stops at: ${line}`);
      const [ours, theirs] = outcome;
      if (ours === theirs) this.same++;
      else {
        this.different++;
        console.log(`  ${line}\n    ours:   ${ours}\n    Kafka:  ${theirs}`);
      }
    }
  }

  async #ask(command: Command): Promise<[string, string] | null> {
    const request = parseRequest(command, 0);
    if (request === null) return null;
    this.#ours = undefined;
    this.#driver.step(request);
    const ours = this.#ours as TransactionResponse | undefined;
    const theirs = await this.#askKafka({
      ...request,
      transactionalId: this.#prefix + request.transactionalId,
    });
    if (ours === undefined) return ["nothing", formatResponse(theirs)];
    // Only the second protocol tells the producer who it is from then on.
    if (request.type === "endTransaction" && request.transactionVersion === 0) {
      return [errorInfo(ours.errorCode).name, errorInfo(theirs.errorCode).name];
    }
    if (!this.#producerIds.has(ours.producerId)) this.#producerIds.set(ours.producerId, theirs.producerId);
    return [formatResponse({ ...ours, producerId: this.#theirId(ours.producerId) }), formatResponse(theirs)];
  }

  async #askKafka(request: TransactionRequest): Promise<TransactionResponse> {
    const untilMs = Date.now() + TIMEOUT_MS;
    for (;;) {
      const response = await this.#send(request);
      if (!busyCodes.has(response.errorCode) || Date.now() > untilMs) return response;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  async #send(request: TransactionRequest): Promise<TransactionResponse> {
    const { transactionalId } = request;
    if (request.type === "initProducerId") {
      const { producerId, producerEpoch } = request.expected ?? { producerId: -1, producerEpoch: -1 };
      return await call(this.#port, initProducerId, 5, {
        transactionalId,
        transactionTimeoutMs: request.timeoutMs,
        producerId: this.#theirId(producerId),
        producerEpoch,
      });
    }
    const producer = { producerId: this.#theirId(request.producerId), producerEpoch: request.producerEpoch };
    if (request.type === "endTransaction") {
      const version = request.transactionVersion === 2 ? 5 : 4;
      const body = { transactionalId, ...producer, committed: request.isCommit };
      return { producerId: -1, producerEpoch: -1, ...await call(this.#port, endTxn, version, body) };
    }
    const topics = request.partitions.map(({ topic, partitions }) => ({ name: topic, partitions }));
    const errorCode = await this.#add(
      { transactionalId, ...producer, topics },
      request.transactionVersion === 2,
    );
    return { errorCode, ...producer };
  }

  async #add(
    transaction: { transactionalId: string; producerId: number; producerEpoch: number; topics: unknown[] },
    isNew: boolean,
  ): Promise<number> {
    if (isNew) {
      const body = { transactions: [{ ...transaction, verifyOnly: false }] };
      const { resultsByTransaction } = await call(this.#port, addPartitionsToTxn, 5, body);
      return resultsByTransaction[0].topicResults[0].resultsByPartition[0].partitionErrorCode;
    }
    const { resultsByTopicV3AndBelow } = await call(this.#port, addPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transaction.transactionalId,
      v3AndBelowProducerId: transaction.producerId,
      v3AndBelowProducerEpoch: transaction.producerEpoch,
      v3AndBelowTopics: transaction.topics,
    });
    return resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode;
  }

  async #look({ args }: Command): Promise<[string, string]> {
    const id = args.text("id", "tx");
    const producer = producerOf(args, "by")!;
    const partitions = topicsOf(args);
    const ours = this.#driver.shard.verify(id, producer, partitions);
    const { resultsByTransaction } = await call(this.#port, addPartitionsToTxn, 5, {
      transactions: [{
        transactionalId: this.#prefix + id,
        producerId: this.#theirId(producer.producerId),
        producerEpoch: producer.producerEpoch,
        verifyOnly: true,
        topics: partitions.map(({ topic, partitions }) => ({ name: topic, partitions })),
      }],
    });
    const theirs = (resultsByTransaction[0].topicResults as { resultsByPartition: Result[] }[])
      .flatMap(({ resultsByPartition }) => resultsByPartition.map((one) => one.partitionErrorCode));
    const nameAll = (codes: readonly number[]) => codes.map((code) => errorInfo(code).name).sort().join(" ");
    return [nameAll(ours), nameAll(theirs)];
  }

  #theirId(ours: number): number {
    return this.#producerIds.get(ours) ?? ours + 1_000_000;
  }
}

interface Result {
  readonly partitionErrorCode: number;
}

async function compare(tools: JavaTools, names: readonly string[]): Promise<void> {
  const kafka = await startRealKafka(tools, {
    name: "transactions",
    properties: {
      "transaction.state.log.num.partitions": "1",
      "transaction.state.log.replication.factor": "1",
      "transaction.state.log.min.isr": "1",
      "transaction.max.timeout.ms": "900000",
    },
  });
  try {
    const topics = ["t", "u"].map((name) => ({
      name,
      numPartitions: 10,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }));
    await call(kafka.port, createTopics, 5, { topics, timeoutMs: 10_000, validateOnly: false });
    for (;;) {
      const found = await call(kafka.port, findCoordinator, 4, { keyType: 1, coordinatorKeys: ["tx"] });
      if (found.coordinators[0].errorCode === ErrorCode.NONE) break;
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
    for (const name of names) {
      console.log(name);
      const comparison = new Comparison(kafka.port, `${name}:`);
      await comparison.run(await Deno.readTextFile(new URL(name, folder)));
      console.log(`  ${comparison.same} the same, ${comparison.different} different`);
    }
  } finally {
    await kafka.stop();
  }
}

if (import.meta.main) {
  const all = [...Deno.readDirSync(folder)].map(({ name }) => name).filter((name) => name.endsWith(".txt"));
  const workDir = await Deno.makeTempDir({ prefix: "against-kafka-" });
  try {
    await compare(await prepareJava(workDir), Deno.args.length > 0 ? Deno.args : all.sort());
  } finally {
    await Deno.remove(workDir, { recursive: true });
  }
  Deno.exit();
}
