/** The client of `sluice/client`. Its public API is declared and documented in index.d.cts. */

import type { Client, ConnectOptions, Job, Worker, WorkOptions } from "./index.d.cts";
import { Cluster, type ClusterOptions } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { Producer } from "../../client/producer/producer.ts";
import type { Delivery, Outcome } from "../../client/share/locks.ts";
import { MAX_PARALLEL, ShareWorker } from "../../client/share/worker.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import { lazily } from "../../core/work/lazily.ts";
import type { Timers } from "../../platform/platform.ts";
import { within } from "../../platform/time/within.ts";
import { msOf } from "../../stream/dsl/groups/windows.ts";
import type { Serdes } from "../../stream/serdes/serde.ts";
import { type ClientAccess, clientAccess } from "./access.ts";
import { adminOf } from "./admin.ts";
import {
  ANY,
  checkOptions,
  checkValue,
  FUNCTION,
  integer,
  onAbort,
  orAborted,
  publicly,
  type Rule,
  SIGNAL,
  TEXT,
  throwPublic,
} from "./calls.ts";
import { RecordConsumer } from "./consumer.ts";
import { ClientFormats, decodeRecord, schemasFor } from "./formats.ts";
import { PartitionCounts } from "./partitions.ts";
import { closeOwner, runAsJobOf } from "./running_jobs.ts";
import { sendSettingsOf } from "./send_settings.ts";
import { RecordSender } from "./sender.ts";
import { Transactions } from "./transactions.ts";

const TRANSACTION_TIMEOUT_MS = 60_000;

const WORK_OPTIONS: Readonly<Record<keyof WorkOptions, Rule>> = {
  group: TEXT,
  parallel: integer(1, MAX_PARALLEL),
  timeout: ANY,
  key: ANY,
  value: ANY,
  signal: SIGNAL,
};

export async function connect(
  bootstrap: string | readonly string[],
  options: ConnectOptions = {},
): Promise<Client> {
  return await connectWith(await clientAccess(bootstrap, options).catch(throwPublic), options);
}

/** Connects with a given platform and login, which may be simulated. */
export async function connectWith(access: ClientAccess, options: ConnectOptions): Promise<Client> {
  const cluster = new Cluster(access.cluster);
  try {
    const client = clientOf(cluster, access, options);
    await orAborted(options.signal, () => cluster.refresh([]));
    return client;
  } catch (error) {
    cluster.close();
    return throwPublic(error);
  }
}

function clientOf(cluster: Cluster, access: ClientAccess, options: ConnectOptions): Client {
  const { acks = "all", transactionTimeout = TRANSACTION_TIMEOUT_MS } = options;
  const timeoutMs = msOf(transactionTimeout, "connect: transactionTimeout", 1);
  const formats = new ClientFormats(access);
  const settings = sendSettingsOf(options, cluster.options.requestTimeoutMs);
  const producer = new Producer(cluster, { ...settings, acks: acks === "all" ? -1 : acks });
  const partitions = new PartitionCounts(cluster);
  const { buffer, deliveryTimeoutMs } = settings;
  const parts = { platform: cluster.options, formats, partitions, buffer, deliveryTimeoutMs };
  const sender = new RecordSender(producer, parts);
  const transactions = new Transactions(cluster, { ...parts, producer: { ...settings, timeoutMs } });
  // Admin operations get their own connections. On a shared connection, an admin request that waits for the controller
  // would delay the records behind it.
  const adminCluster = new Cluster(access.cluster);
  const readers = { cluster: access.cluster, formats, open: new Set<{ close(): Promise<void> }>() };
  let closing: Promise<void> | null = null;
  let isClosed = false;

  const now = <T>(run: () => T, isRefused = closing !== null): T =>
    publicly(() => {
      if (isRefused) throw new UsageError("the client is closed");
      return run();
    });
  // Runs an asynchronous call. Calls are still allowed while the client is closing, because a worker's last jobs may
  // still send records. They are rejected once the client is fully closed.
  const later = async <T>(run: () => Promise<T>): Promise<T> => await now(run, isClosed).catch(throwPublic);

  async function closeAll(): Promise<void> {
    await Promise.all([...readers.open].map((reader) => reader.close()));
    isClosed = true;
    await Promise.all([transactions.close(deliveryTimeoutMs), sender.settled().then(() => producer.close())]);
    for (const part of [formats, adminCluster, cluster]) part.close();
  }

  const close = () => closeOwner(readers.open, () => closing ??= closeAll());
  return {
    send:
      ((...args: Parameters<RecordSender["send"]>) => later(() => sender.send(...args))) as Client["send"],
    consume: (topics, given = {}) => now(() => new RecordConsumer(topics, given, readers)),
    work: (topic, given, handle) => now(() => startWorker(topic, given, { ...readers, handle })),
    transaction: (id, run, given = {}) => later(() => transactions.run(id, run, given)),
    // Expires the cached partition counts afterwards, because an admin operation may add partitions.
    admin: adminOf(adminCluster, (run) => later(run).finally(() => partitions.expire())),
    close,
    [Symbol.asyncDispose]: close,
  };
}

interface WorkerParts<V, K> {
  readonly cluster: ClusterOptions;
  readonly formats: ClientFormats;
  readonly open: Set<{ close(): Promise<void> }>;
  handle(job: Job<V, K>): unknown;
}

function startWorker<V, K>(topic: string, options: WorkOptions<V, K>, parts: WorkerParts<V, K>): Worker {
  checkValue("work: the topic", topic, TEXT);
  checkOptions("work", options, WORK_OPTIONS);
  checkValue("work: the handler", parts.handle, FUNCTION);
  const serdes = parts.formats.serdes(options, "deserialize");
  const timeoutMs = options.timeout === undefined ? null : msOf(options.timeout, "work: timeout", 1);
  const runner = { serdes, handle: parts.handle, timers: parts.cluster.timers, timeoutMs };
  const cluster = new Cluster(parts.cluster);
  const member: ShareWorker = new ShareWorker(cluster, {
    topic,
    groupId: options.group,
    parallel: options.parallel ?? 1,
    stopsWhenEmpty: false,
    async handle(delivery) {
      const outcome = await runAsJobOf([member, parts.open], () => runJob(delivery, runner));
      if (outcome.type === "accept") return outcome;
      const job = `${keyOf(delivery)} at offset ${delivery.offset}, delivery ${delivery.deliveryCount}`;
      const end = member.endAtLimit(delivery);
      const failed = end === null ? "a job has failed" : `a job was ${end}`;
      const message = outcome.type === "reject" ? "a job was rejected" : failed;
      cluster.options.logger.warn(message, { reason: `${job}: ${outcome.reason}` });
      return outcome;
    },
  });
  const stopListening = onAbort(options.signal, () => member.stop());
  const ended = member.run().finally(() => {
    stopListening();
    cluster.close();
    parts.open.delete(worker);
  });
  const close = () =>
    closeOwner(member, () => {
      member.stop();
      // Ignores the error here, because the worker's `done` promise reports it.
      return ended.catch(() => {});
    });
  const worker: Worker = { done: ended.catch(throwPublic), close, [Symbol.asyncDispose]: close };
  parts.open.add(worker);
  return worker;
}

interface JobRunner<V, K> {
  readonly serdes: Serdes;
  readonly timers: Timers;
  /** Null for no limit. */
  readonly timeoutMs: number | null;
  handle(job: Job<V, K>): unknown;
}

/**
 * Decodes one record, runs the handler, and returns the outcome.
 *
 * If the schema registry fails, the promise rejects and the worker stops. Treating this as a failed job would let one
 * registry outage use up the delivery attempts of all records.
 */
async function runJob<V, K>(
  delivery: Delivery,
  { serdes, timers, timeoutMs, handle }: JobRunner<V, K>,
): Promise<Outcome> {
  try {
    await schemasFor(serdes, delivery, delivery);
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error;
    return { type: "release", reason: error.message };
  }
  let outcome: Outcome | null = null;
  const reject = (reason = "no reason was given") =>
    void (outcome = { type: "reject", reason: messageOf(reason) });
  // Created lazily, because most handlers never read the signal.
  const controller = lazily(() => new AbortController());
  try {
    const { deliveryCount } = delivery;
    const job = Object.assign(decodeRecord<V, K>(serdes, delivery, delivery), { deliveryCount, reject });
    const running = handle(
      Object.defineProperty(job as Job<V, K>, "signal", { get: () => controller().signal }),
    );
    if (timeoutMs === null) await running;
    else if (await within(timers, timeoutMs, Promise.resolve(running).then(() => true)) === null) {
      const timeout = new DOMException(`timeout after ${timeoutMs} ms`, "TimeoutError");
      controller().abort(timeout);
      throw timeout;
    }
  } catch (error) {
    outcome ??= { type: "release", reason: messageOf(error) };
  }
  return outcome ?? { type: "accept" };
}
