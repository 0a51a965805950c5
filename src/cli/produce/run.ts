/**
 * Runs `sluice produce`: prepares the topic, the schemas and the producer, has feed.ts send the input, and reports the
 * result. A file is checked first, and an invalid one stores nothing. Otherwise a failed record does not stop the
 * others, but fails the command. The topic is created, and a schema registered, only for a valid record. With --transaction, any failure or interrupt aborts the transaction.
 */

import { newTopicDefaults, readableTopicConfigs } from "../../tools/admin/configs/operations.ts";
import { adviceFor, TopicWriter } from "../../tools/admin/records/input/topic_writer.ts";
import { outlast } from "../../client/outlast.ts";
import type { Cluster } from "../../client/cluster.ts";
import { isRetriable } from "../../client/errors.ts";
import {
  defaultProducerOptions,
  GROWN_BATCH_BYTES,
  type ProducerOptions,
} from "../../client/producer/options.ts";
import { Producer } from "../../client/producer/producer.ts";
import { Transaction } from "../../client/transactions/transaction.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import { counted, humanBytes, withCommas } from "../../common/core/text/amounts.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { withCluster } from "../../tools/access/connect.ts";
import type { Random } from "../../common/platform/platform.ts";
import { type CliContext, complain, ExitCode, say, sayLine, sayOnTerminal } from "../context.ts";
import { listenForInterrupts } from "../shared/terminal/interrupt.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { BrokerRules, type Destination, Feeder, type Sending, Tally } from "./feed.ts";
import { checkOptionCombinations, filesOf, hasKeys } from "./input_flags.ts";
import type { ProduceOptions } from "./command.ts";
import { Inputs } from "./input.ts";
import { OPTION_NAMES } from "../shared/records/json_record.ts";
import { producerOptions } from "../shared/records/producer_flags.ts";
import { noWarnings, printWarnings, recordMaker, type WarningCounts } from "./records.ts";
import type { RecordEncoder } from "./schemas.ts";

/** The transaction timeout in milliseconds. It equals the brokers' default `transaction.max.timeout.ms`. */
const TRANSACTION_TIMEOUT_MS = 900_000;

/**
 * The producer's batch size if the topic's limits are unknown, and its maximum. Both are above the client library's
 * default, because a tool in a pipe needs throughput more than low latency.
 */
const DEFAULT_BATCH_BYTES = 131_072;
const MAX_BATCH_BYTES = 524_288;
/** The maximum record size to assume when the topic's `max.message.bytes` is unknown. */
const MAX_RECORD_BYTES = 1_048_576;
/**
 * A line may be this many times larger than its record if it is converted: JSON, CSV, or any input with a schema. For
 * example, JSON writes bytes as `\u0001` or base64, and includes field names, which a schema encoding omits.
 */
const CONVERTED_LINE_FACTOR = 16;
/** How long an interrupted command waits for the acknowledgement of records already sent, in milliseconds. */
const GRACE_MS = 3_000;
const LINGER_MS = 5;

export async function runProduce(options: ProduceOptions, context: CliContext): Promise<number> {
  checkOptionCombinations(options);
  const inputs = new Inputs(options, context);
  const tally = new Tally();
  // Without acknowledgements, the command cannot know whether a broker has stored a record.
  const done = options.acks === "0" ? "sent" : "stored";
  const startMs = context.platform.clock.monotonicMs();
  const isInterrupted = await withCluster(options, context, async (cluster) => {
    // The progress line is not shown while the user types records into the terminal.
    const progress = isTyped(options, context) ? null : showProgress(context, () => {
      const seconds = (context.platform.clock.monotonicMs() - startMs) / 1000;
      const rate = withCommas(tally.stored / seconds);
      const part = inputs.part();
      const read = humanBytes(tally.bytes) + (part === null ? "" : ` (${Math.floor(part * 100)}%)`);
      return `${withCommas(tally.stored)} records ${done}, ${read} read, ${rate} records/s`;
    });
    const interrupts = listenForInterrupts(context);
    try {
      return await sendAll({ cluster, options, context, tally, interrupts }, inputs);
    } finally {
      interrupts.release();
      await progress?.stop();
    }
  });
  const { inputError } = tally;
  const ofAll = (count: number) => `${withCommas(count)} of ${withCommas(tally.stored + tally.failed)}`;
  // An aborted transaction leaves no doubt.
  const unconfirmedCount = options.transaction ? 0 : tally.unconfirmed;
  const unconfirmed = unconfirmedCount === 0 ? [] : [
    `${
      ofAll(unconfirmedCount)
    } records are unconfirmed: they may be stored, so sending them again may duplicate them`,
  ];
  if (inputError !== null) {
    // The records before the error remain stored, except in a transaction.
    const end = options.transaction
      ? "the transaction was aborted"
      : tally.stored + tally.failed === 0
      ? `no record was ${done}`
      : `${ofAll(tally.stored)} earlier records were ${done}`;
    return await complain(context, ...tally.reasons, inputError, ...unconfirmed, end);
  }
  if (tally.failed > 0) {
    const count = tally.failed - unconfirmedCount;
    const end = options.transaction ? ", so the transaction was aborted" : "";
    const refused = count === 0 ? [] : [`${ofAll(count)} records were not ${done}${end}`];
    return await complain(context, ...tally.reasons, ...unconfirmed, ...refused);
  }
  if (tally.isAborted) {
    throw new CommandError(
      "interrupted before the transaction was committed, so none of its records is committed",
      ExitCode.INTERRUPTED,
    );
  }
  const tombstones = tally.tombstones === 0 ? "" : `, including ${counted(tally.tombstones, "tombstone")}`;
  await sayOnTerminal(context, `${counted(tally.stored, "record")} ${done}${tombstones}`);
  return isInterrupted ? ExitCode.INTERRUPTED : ExitCode.DONE;
}

/** Returns true if the user types the records into a terminal, so they do not come from a file or a pipe. */
function isTyped(options: ProduceOptions, { process }: CliContext): boolean {
  const { values, template, whole } = options;
  return (filesOf(options)[0] ?? values[0] ?? template) === undefined && !whole && process.stdin.isTerminal;
}

/** Sends all lines. Resolves with true if the user interrupted the command. */
async function sendAll(sending: Sending, inputs: Inputs): Promise<boolean> {
  const { cluster, options, context, tally, interrupts } = sending;
  // The schema code is loaded only when needed, because most users have no schemas.
  const hasRegistry = await (await import("../../tools/access/schemas/registry.ts")).hasNamedRegistry(
    options,
    context,
  );
  const isConverted = (options.schema ?? options.keySchema) !== undefined || options.format !== "line";
  const encoder = isConverted || hasRegistry
    ? new (await import("./schemas.ts")).RecordEncoder(cluster, options, context)
    : null;
  const warningCounts = noWarnings();
  let to: Destination | undefined;
  try {
    if (encoder !== null) await interrupts.unlessInterrupted(encoder.open());
    const topic = await interrupts.unlessInterrupted(lookUpTopic(sending));
    if (topic === undefined) {
      await complain(context, "interrupted before a broker responded; nothing was sent");
      return true;
    }
    const { configs } = topic;
    to = await interrupts.unlessInterrupted(openDestination(sending, { ...topic, encoder, hasRegistry }));
    const types = options.format === "csv"
      ? await interrupts.unlessInterrupted(encoder!.cellTypes())
      : undefined;
    if (to === undefined || interrupts.asked) return true;
    const maxLineBytes = maxRecordBytesOf(configs) * (isConverted ? CONVERTED_LINE_FACTOR : 1);
    const feed = async (feeder: Feeder, warningCounts: WarningCounts) => {
      const csv = { types, onEmptyRow: () => void warningCounts.emptyRows++ };
      const make = recordMaker(options, warningCounts, encoder?.mayHaveSubject);
      for await (const { lines, name } of inputs.read({ maxBytes: maxLineBytes, csv })) {
        await feeder.run({ lines, name, maxLineBytes, make, warningCounts });
        if (feeder.isStopped) return;
      }
    };
    // An exported record is checked against the partition of its key, which depends on the key's schema id.
    if (options.format === "json" && encoder!.awaitsId("key")) {
      await interrupts.unlessInterrupted(to.prepare!());
    }
    // A transaction needs no check in advance, because an error aborts all its records.
    if (inputs.isRereadable && !options.transaction) await checkFiles(sending, to, feed);
    if (interrupts.asked) return true;
    const isInterrupted = await sendLines(sending, batchSizesFor(configs), async (producer) => {
      const feeder = new Feeder(sending, to!, producer);
      await feed(feeder, warningCounts);
      // An empty input creates the topic too.
      if (to!.prepare && !feeder.isStopped && tally.failed === 0) {
        await interrupts.unlessInterrupted(to!.prepare());
      }
    });
    if (tally.failed > 0) tally.reasons.push(...oldFormatAdvice(configs));
    return isInterrupted;
  } finally {
    encoder?.close();
    if (tally.followed !== undefined) {
      const model = tally.followed === to!.writer.partitionerOf({})
        ? `that "${options.topic}" has`
        : "of the input";
      await sayLine(context, `keys are partitioned by ${tally.followed}'s hash, like those ${model}`);
    }
    await printWarnings(warningCounts, context);
  }
}

interface Topic extends Awaited<ReturnType<typeof lookUpTopic>> {
  readonly encoder: RecordEncoder | null;
  /** Whether the user has named a registry. */
  readonly hasRegistry: boolean;
}

async function openDestination(
  { cluster, options, interrupts }: Sending,
  { configs, isMissing, encoder, hasRegistry }: Topic,
): Promise<Destination> {
  const withRetries = <T>(step: () => Promise<T>) =>
    outlast(cluster.options, step, {
      what: "choose the partitions of records",
      timeoutMs: defaultProducerOptions.deliveryTimeoutMs,
      isWanted: () => !interrupts.asked,
    });
  const writer = await withRetries(() =>
    TopicWriter.open(cluster, options.topic, {
      advice: adviceFor(OPTION_NAMES, "--partitioner "),
      hasSubject: hasRegistry ? (subject) => encoder!.hasSubject(subject) : undefined,
      // The producer refuses a --partition that does not exist.
      replacesMissingPartitions: options.partition === undefined,
      ignoresSchemas: options.unregistered,
    })
  );
  const examine = async () => {
    await withRetries(() => writer.examine(configs));
    to.examine = null;
  };
  const prepare = async () => {
    // The topic comes first, so that no schema is registered for a topic that the brokers do not create.
    if (isMissing) {
      await cluster.topic(options.topic, { allowAutoCreate: true });
      if (to.examine === null) await examine();
    }
    await encoder?.register();
    to.prepare = null;
  };
  const to: Destination = {
    writer,
    examine,
    prepare: isMissing || encoder?.awaitsId("key") || encoder?.awaitsId("value") ? prepare : null,
    rules: new BrokerRules(configs, { ...batchSizesFor(configs), compression: options.compression }),
    encoder,
  };
  // The keys are sampled before any input is read, so the pace of the input cannot change the sample.
  if (hasKeys(options)) await examine();
  return to;
}

const maxRecordBytesOf = (configs: ReadonlyMap<string, string | null>) =>
  Number(configs.get("max.message.bytes") ?? MAX_RECORD_BYTES);

/** Returns the configs of the topic. For a missing one, these are the configs that its creation would give it. */
async function lookUpTopic({ cluster, options: { topic, partition = 0 } }: Sending) {
  const [found] = (await cluster.refresh([topic])).topics;
  const isUnknown = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const defaults = isUnknown ? await newTopicDefaults(cluster, topic) : null;
  if (defaults === null) {
    await cluster.topic(topic, { allowAutoCreate: true });
    return { configs: await readableTopicConfigs(cluster, topic), isMissing: false };
  }
  if (partition < defaults.partitions) return { configs: defaults.configs, isMissing: true };
  throw new CommandError(
    `topic "${topic}" does not exist, and would be created without a partition ${partition}; create it first`,
  );
}

/** Throws if a line of a file is invalid, because repeating a partly failed import would store the others twice. */
async function checkFiles(
  sending: Sending,
  to: Destination,
  feed: (feeder: Feeder, warningCounts: WarningCounts) => Promise<void>,
): Promise<void> {
  const tally = new Tally();
  await feed(new Feeder({ ...sending, tally }, to, null), noWarnings());
  const problems = [...tally.reasons, ...tally.inputError === null ? [] : [tally.inputError]];
  if (problems.length === 0) return;
  const files = filesOf(sending.options);
  throw new CommandError([...problems, `nothing of ${files.length > 1 ? "the files" : files[0]} was stored`]);
}

/** Kafka reports most of these refusals only as an unknown server error. */
function oldFormatAdvice(configs: ReadonlyMap<string, string | null>): string[] {
  const format = configs.get("message.format.version") ?? "";
  if (!/^0\.(8|9|10)\b/.test(format)) return [];
  return [
    `the topic has message.format.version=${format}; headers, zstd, transactions and idempotence need the format ` +
    "of Kafka 0.11 or later. --acks 1 turns idempotence off",
  ];
}

/** Larger batches save CPU time, but the topic must accept them: with --acks 0, a refusal goes unnoticed. */
function batchSizesFor(configs: ReadonlyMap<string, string | null>) {
  const limits = ["max.message.bytes", "segment.bytes"].map((name) =>
    Number(configs.get(name) ?? DEFAULT_BATCH_BYTES)
  );
  return {
    batchBytes: Math.min(MAX_BATCH_BYTES, ...limits),
    maxBatchBytes: Math.min(GROWN_BATCH_BYTES, ...limits),
    maxRequestBytes: Math.max(maxRecordBytesOf(configs), MAX_RECORD_BYTES),
  };
}

async function sendLines(
  sending: Sending,
  sizes: Pick<ProducerOptions, "batchBytes" | "maxBatchBytes" | "maxRequestBytes">,
  feed: (producer: Producer) => Promise<void>,
): Promise<boolean> {
  const { cluster, options, context, tally, interrupts } = sending;
  const transaction = options.transaction
    ? await interrupts.unlessInterrupted(beginTransaction(cluster, context.platform.random))
    : undefined;
  if (interrupts.asked) return true;
  const producer = new Producer(cluster, {
    ...producerOptions(options),
    ...(transaction === undefined ? {} : { transaction }),
    ...sizes,
    lingerMs: LINGER_MS,
    onDelivery: tally.onDelivery,
  });
  if (isTyped(options, context)) {
    await say(context, "Type one record per line. Press Ctrl-D to finish.\n");
  }
  try {
    await orAbort(transaction, feed(producer));
    if (isTyped(options, context) && context.process.stdin.isLost()) interrupts.ask();
    const closed = producer.close();
    await interrupts.unlessInterrupted(closed);
    if (interrupts.asked) await Promise.race([closed, context.platform.timers.sleep(GRACE_MS)]);
    if (tally.underWay > 0) {
      const reason = "interrupted before the brokers had confirmed all records";
      producer.abort();
      producer.giveUp(options.topic, new Error(reason));
      // The producer has not yet accepted a record that waits for buffer space.
      tally.onFailure(reason, tally.underWay);
    }
    if (transaction !== undefined) {
      tally.isAborted = tally.failed > 0 || tally.inputError !== null || interrupts.asked;
      await endTransaction(transaction, !tally.isAborted);
    }
    return interrupts.asked;
  } finally {
    producer.abort();
  }
}

/** Starts a transaction with an unused id. */
async function beginTransaction(cluster: Cluster, random: Random): Promise<Transaction> {
  const transactionalId = `sluice-produce-${uuidFromRandom((length) => random.bytes(length))}`;
  return await Transaction.begin(cluster, { transactionalId, timeoutMs: TRANSACTION_TIMEOUT_MS });
}

/** Commits the transaction if `shouldCommit` is true, and aborts it otherwise. */
async function endTransaction(transaction: Transaction, shouldCommit: boolean): Promise<void> {
  if (shouldCommit) return await commit(transaction);
  // A failed abort is ignored: the coordinator aborts the transaction after the timeout, or has already done so.
  await transaction.abort().catch(() => {});
}

async function commit(transaction: Transaction): Promise<void> {
  try {
    await transaction.commit();
  } catch (error) {
    // The coordinator may have executed an attempt whose response was lost.
    if (!isRetriable(error) || transaction.failure !== null) throw error;
    throw new CommandError([
      `cannot confirm the commit: ${messageOf(error)}`,
      "the transaction is unconfirmed: it may be committed, so sending its records again may duplicate them",
    ]);
  }
}

/** Waits for `work`. If it fails, aborts the transaction and rethrows the error. */
async function orAbort(transaction: Transaction | undefined, work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (transaction !== undefined) await endTransaction(transaction, false);
    throw error;
  }
}
