/**
 * The client of `sluice/client`. Its public API is declared and documented in index.d.cts.
 *
 * `connect` wires up one shared producer, the transactions and the admin API. Each consumer and worker opens its own
 * connections. If the cluster id changes, the client drops its cached state and continues with the new cluster.
 */

import type { Client, CloseOptions, ConnectOptions } from "./index.d.cts";
import { Cluster, type ClusterOptions } from "../../client/cluster.ts";
import { Producer } from "../../client/producer/producer.ts";
import { Delays } from "../../client/share/due_time.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { durationMsOf, timeoutMsOf } from "./durations.ts";
import { type ClientAccess, clientAccess } from "./access.ts";
import { adminOf } from "./admin.ts";
import { orAborted, publicErrorOf, publicly, throwPublic } from "./calls.ts";
import { closeTimeoutMsOf } from "./close_options.ts";
import { ClusterIdentity, replacedError } from "./cluster_identity.ts";
import { RecordConsumer } from "./consumer.ts";
import { Events } from "./events.ts";
import { ClientFormats } from "./formats.ts";
import { Failures, healthOf, SendProgress } from "./health.ts";
import { PartitionCounts } from "./partitions.ts";
import type { ReaderParts } from "./reader_parts.ts";
import { closeOwner } from "./running_jobs.ts";
import { RecordSender } from "./sender.ts";
import { TopicWriters } from "./topic_writers.ts";
import { type TelemetryApi, Tracing } from "./tracing.ts";
import { Transactions } from "./transactions.ts";
import { startWorker } from "./work.ts";
import { crcPartitionOfKey, partitionOfKey } from "../../client/partitioner.ts";
import {
  defaultProducerOptions,
  GROWN_BATCH_BYTES,
  type ProducerOptions,
} from "../../client/producer/options.ts";
import { SendBuffer } from "../../client/producer/send_buffer.ts";
import { parseSize } from "../../common/config/units.ts";

const TRANSACTION_TIMEOUT_MS = 60_000;

export async function connect(
  bootstrap: string | readonly string[],
  options: ConnectOptions = {},
): Promise<Client> {
  return await connectWith(await clientAccess(bootstrap, options).catch(throwPublic), options);
}

/** Connects with a given platform and login, which may be simulated. */
export async function connectWith(given: ClientAccess, options: ConnectOptions): Promise<Client> {
  const events = new Events(options.onEvent, ({ type }, error) => {
    given.cluster.logger.warn(`onEvent has failed for "${type}"`, { reason: messageOf(error) });
  });
  const onLost: ClusterOptions["onLost"] = ({ host, port }, error) =>
    events.emit({ type: "connection.lost", address: `${host}:${port}`, error: publicErrorOf(error) });
  const identity = new ClusterIdentity({ ...given.cluster, onLost });
  const access = { ...given, cluster: identity.options };
  const cluster = new Cluster(access.cluster);
  try {
    const client = clientOf(cluster, { ...access, events, identity }, options);
    await orAborted(options.signal, () => cluster.refresh([]));
    return client;
  } catch (error) {
    cluster.close();
    return throwPublic(error);
  }
}

function clientOf(
  cluster: Cluster,
  access: ClientAccess & { readonly events: Events; readonly identity: ClusterIdentity },
  options: ConnectOptions,
): Client {
  const { acks = "all", transactionTimeout = TRANSACTION_TIMEOUT_MS } = options;
  const timeoutMs = timeoutMsOf(transactionTimeout, "connect: transactionTimeout");
  const { identity, events } = access;
  const formats = new ClientFormats(access);
  const settings = sendSettingsOf(options, cluster.options.requestTimeoutMs);
  const producer = new Producer(cluster, {
    ...settings,
    acks: acks === "all" ? -1 : acks,
    onTopicForgotten(topic): void {
      partitions.forget(topic);
      writers.forget(topic);
      sender.schemaTopics.delete(topic);
    },
  });
  const partitions = new PartitionCounts(cluster, (topic): Promise<void> => writers.revalidate(topic));
  const writers = new TopicWriters(cluster, {
    hasPartitioner: options.partitioner !== undefined,
    hasSubject: access.settings.registry === undefined ? undefined : (subject) => formats.hasSubject(subject),
  });
  const { buffer, deliveryTimeoutMs } = settings;
  const { clock, clientId } = cluster.options;
  const tracing = options.openTelemetry ? new Tracing(options.openTelemetry as TelemetryApi, clientId) : null;
  const progress = new SendProgress(clock);
  const parts = {
    tracing,
    progress,
    platform: cluster.options,
    formats,
    partitions,
    writers,
    delays: new Delays(cluster),
    buffer,
    deliveryTimeoutMs,
  };
  const sender = new RecordSender(producer, parts);
  const transactions = new Transactions(cluster, {
    ...parts,
    identity,
    producer: { ...settings, timeoutMs },
  });
  // Admin operations get their own connections. On a shared connection, an admin request that waits for the controller
  // would delay the records behind it.
  const adminCluster = new Cluster(access.cluster);
  const readers: ReaderParts = {
    cluster: access.cluster,
    formats,
    identity,
    events,
    tracing,
    failures: new Failures(clock),
    open: new Set(),
  };
  identity.onReplaced((replacement) => {
    cluster.forgetAll();
    adminCluster.forgetAll();
    formats.forgetSchemas();
    writers.forget();
    for (const topic of sender.schemaTopics) {
      const error = replacedError(`topic "${topic}": cannot send records with the former schema ids`);
      sender.giveUp(topic, error);
      producer.giveUp(topic, error);
    }
    producer.startOver();
    transactions.startOver();
    if (options.onEvent === undefined) {
      cluster.options.logger.warn("the cluster was replaced; the client continues with the new one", {
        reason: `its id has changed from ${replacement.previousId} to ${replacement.clusterId}`,
      });
    }
    events.emit({ type: "cluster.replaced", ...replacement });
  });
  let closing: Promise<void> | null = null;
  let isClosed = false;

  // Runs a call with public errors. By default, the call is rejected as soon as the client begins to close.
  const now = <T>(run: () => T, isRefused = closing !== null): T =>
    publicly(() => {
      if (isRefused) throw new UsageError("the client is closed");
      return run();
    });
  // Runs an asynchronous call. Calls are still allowed while the client is closing, because a worker's last jobs may
  // still send records. They are rejected once the client is fully closed.
  const later = async <T>(run: () => Promise<T>): Promise<T> => await now(run, isClosed).catch(throwPublic);

  async function closeAll(options: CloseOptions): Promise<void> {
    await Promise.all([...readers.open].map((reader) => reader.close(options)));
    isClosed = true;
    await Promise.all([transactions.close(deliveryTimeoutMs), sender.settled().then(() => producer.close())]);
    for (const part of [formats, adminCluster, cluster]) part.close();
  }

  const close = async (options?: CloseOptions) => {
    const timeout = publicly(() => closeTimeoutMsOf(options)) ?? undefined;
    await closeOwner(readers.open, () => closing ??= closeAll({ timeout }));
  };
  return {
    send:
      ((...args: Parameters<RecordSender["send"]>) => later(() => sender.send(...args))) as Client["send"],
    consume: (topics, given = {}) => now(() => new RecordConsumer(topics, given, readers)),
    work: (topic, given, handle) => now(() => startWorker(topic, given, { ...readers, handle })),
    transaction: (id, run, given = {}) => later(() => transactions.run(id, run, given)),
    // An admin operation may add partitions, register a schema or change a config.
    admin: adminOf((run) =>
      later(() => run(adminCluster)).finally(() => {
        partitions.expire();
        writers.forget();
      })
    ),
    health: (given = {}) =>
      publicly(() => healthOf([progress, ...readers.open, ...readers.failures], given, closing === null)),
    close,
    [Symbol.asyncDispose]: close,
  };
}

// Converts the options of `connect` to the settings of the client's producers.

const SEND_BUFFER_BYTES = 268_435_456;

/** The settings that the client's own producer and those of its transactions share. */
function sendSettingsOf(options: ConnectOptions, requestTimeoutMs: number) {
  const { compression = "none", linger = 0, deliveryTimeout = defaultProducerOptions.deliveryTimeoutMs } =
    options;
  const lingerMs = durationMsOf(linger, "connect: linger");
  return {
    compression,
    lingerMs,
    requestTimeoutMs,
    deliveryTimeoutMs: timeoutMsOf(deliveryTimeout, "connect: deliveryTimeout", lingerMs + 1),
    partitioner: partitionerOf(options.partitioner),
    // Records that are sent in the same iteration of the event loop share a batch.
    isShared: true,
    batchBytes: 32_768,
    maxBatchBytes: GROWN_BATCH_BYTES,
    timesOutOnSilence: options.deliveryTimeout === undefined,
    // High enough that the topic's `max.message.bytes` is normally the effective limit.
    maxRequestBytes: 33_554_432,
    // `send` cannot make its callers wait, so records that do not fit are refused.
    bufferBytes: Infinity,
    buffer: new SendBuffer(bytesOf(options.sendBuffer ?? SEND_BUFFER_BYTES)),
  } satisfies Partial<ProducerOptions>;
}

function bytesOf(size: number | string): number {
  const bytes = typeof size === "number" ? size : parseSize(String(size));
  if (bytes !== null && Number.isSafeInteger(bytes) && bytes > 0) return bytes;
  throw new UsageError(
    `connect: sendBuffer: invalid size "${size}"; expected bytes, or a text such as 64MiB`,
  );
}

function partitionerOf(choice: ConnectOptions["partitioner"] = "java"): ProducerOptions["partitioner"] {
  if (choice === "java") return undefined;
  // librdkafka spreads the records with an empty key, too.
  if (choice === "librdkafka") {
    return ({ key }, _, count) => key?.length ? crcPartitionOfKey(key, count) : null;
  }
  return ({ key, value, headers = [] }, topic, count) =>
    choice({ topic, key, value, headers }, count) ?? (key && partitionOfKey(key, count));
}
