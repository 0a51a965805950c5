/** Implements `work`: runs a handler for the jobs of a share group. */

import type { Duration, Job, Worker, WorkOptions } from "./index.d.cts";
import { Cluster, type ClusterOptions } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { type Delivery, MAX_RETRY_AFTER_MS, type Outcome } from "../../client/share/deliveries.ts";
import type { Deferral } from "../../client/share/job_slots.ts";
import { type JobLock, MAX_PARALLEL, ShareWorker } from "../../client/share/worker.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import { checkOptions, checkValue } from "../../core/input/options.ts";
import { ANY, FUNCTION, integer, type Rule, TEXT } from "../../core/input/rules.ts";
import { Alarm } from "../../platform/time/alarm.ts";
import { msOf } from "../../stream/dsl/groups/windows.ts";
import type { Serdes } from "../../stream/serdes/serde.ts";
import { onAbort, SIGNAL, throwPublic } from "./calls.ts";
import { type ClientFormats, decodeRecord, schemasFor } from "./formats.ts";
import { JobTimeouts } from "./job_timeouts.ts";
import { closeOwner, JobScope } from "./running_jobs.ts";

/** A call of a generator runs none of its code, so each job would be accepted undone. */
const NO_GENERATOR: Rule = [
  "a function that is no generator",
  (value) => !Object.prototype.toString.call(value).includes("Generator"),
];

const WORK_OPTIONS: Readonly<Record<keyof WorkOptions, Rule>> = {
  group: TEXT,
  parallel: integer(1, MAX_PARALLEL),
  timeout: ANY,
  key: ANY,
  value: ANY,
  signal: SIGNAL,
};

/** How long a worker that closes waits for its jobs in silence. */
const SLOW_STOP_MS = 30_000;

interface WorkerParts<V, K> {
  readonly cluster: ClusterOptions;
  readonly formats: ClientFormats;
  readonly open: Set<{ close(): Promise<void> }>;
  handle(job: Job<V, K>): unknown;
}

export function startWorker<V, K>(
  topic: string,
  options: WorkOptions<V, K>,
  parts: WorkerParts<V, K>,
): Worker {
  checkValue("work: the topic", topic, TEXT);
  checkOptions("work", options, WORK_OPTIONS);
  checkValue("work: the handler", parts.handle, FUNCTION);
  checkValue("work: the handler", parts.handle, NO_GENERATOR);
  const serdes = parts.formats.serdes(options, "deserialize");
  const timeoutMs = options.timeout === undefined ? null : msOf(options.timeout, "work: timeout", 1);
  const timeouts = timeoutMs === null ? null : new JobTimeouts(parts.cluster, timeoutMs);
  const { clock, logger } = parts.cluster;
  const cluster = new Cluster(parts.cluster);
  const member: ShareWorker = new ShareWorker(cluster, {
    topic,
    groupId: options.group,
    parallel: options.parallel ?? 1,
    stopsWhenEmpty: false,
    handle: (delivery, lock) => runJob(delivery, lock, runner),
  });
  const runner: JobRunner<V, K> = {
    ...{ serdes, timeouts, member, handle: parts.handle, logger },
    owners: [member, parts.open],
  };
  const slowStop = new Alarm(parts.cluster, () => {
    if (member.isIdle) return;
    logger.warn("a worker that closes still waits for its running jobs", {
      reason: `topic "${topic}", for ${SLOW_STOP_MS / 1000} s; a job that awaits this close never ends`,
    });
  });
  const stop = () => {
    member.stop();
    timeouts?.stop();
    if (!member.isIdle) slowStop.set(clock.monotonicMs() + SLOW_STOP_MS);
  };
  const stopListening = onAbort(options.signal, stop);
  const ended = member.run().finally(() => {
    stopListening();
    slowStop.cancel();
    cluster.close();
    parts.open.delete(worker);
  });
  const close = () =>
    closeOwner(member, () => {
      stop();
      // Ignores the error here, because the worker's `done` promise reports it.
      return ended.catch(() => {});
    });
  const worker: Worker = { done: ended.catch(throwPublic), close, [Symbol.asyncDispose]: close };
  parts.open.add(worker);
  return worker;
}

type Failure = Exclude<Outcome, { type: "accept" }>;

interface JobRunner<V, K> {
  readonly serdes: Serdes;
  /** Null for no limit. */
  readonly timeouts: JobTimeouts | null;
  readonly logger: ClusterOptions["logger"];
  readonly member: ShareWorker;
  /** The objects whose `close` waits for the jobs. */
  readonly owners: readonly object[];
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
  lock: JobLock,
  runner: JobRunner<V, K>,
): Promise<Outcome | Deferral> {
  const { serdes, timeouts, logger, handle } = runner;
  try {
    const loading = schemasFor(serdes, delivery, delivery);
    if (loading !== null) await loading;
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error;
    return reported({ type: "release", reason: error.message }, delivery, lock, runner);
  }
  let outcome = null as Failure | null;
  let hasEnded = false;
  const choose = (call: string, chosen: Failure) => {
    if (!hasEnded) return void (outcome = chosen);
    logger.warn(`${call} has no effect after the job has ended`, {
      reason: `${
        keyOf(delivery)
      } at offset ${delivery.offset}; the handler must await the work that calls it`,
    });
  };
  const reject = (reason = "no reason was given") =>
    choose("reject", { type: "reject", reason: messageOf(reason) });
  const retryIn = (delay: Duration, reason = NO_RETRY_REASON) =>
    choose("retryIn", { type: "release", reason: messageOf(reason), retryAfterMs: retryMsOf(delay) });
  const scope = new JobScope(runner.owners);
  try {
    const { deliveryCount } = delivery;
    const record = decodeRecord<V, K>(serdes, delivery, delivery);
    const job = Object.assign(new LockedJob(lock), record, { deliveryCount, reject, retryIn });
    if (timeouts === null) await scope.run(handle, job);
    else if (!await timeouts.run(delivery, lock, () => scope.run(handle, job))) return { type: "defer" };
  } catch (error) {
    if (outcome === null || outcome.type === "release" && outcome.reason === NO_RETRY_REASON) {
      outcome = { ...outcome, type: "release", reason: messageOf(error) };
    }
  } finally {
    scope.end();
  }
  hasEnded = true;
  return outcome === null ? { type: "accept" } : reported(outcome, delivery, lock, runner);
}

/** Warns of a job that has failed, and returns its outcome. */
function reported(
  outcome: Failure,
  delivery: Delivery,
  lock: JobLock,
  { member, logger }: Pick<JobRunner<unknown, unknown>, "member" | "logger">,
): Failure {
  // The worker has warned of a lost lock. The broker never hears of that outcome.
  if (!lock.isHeld()) return outcome;
  const job = `${keyOf(delivery)} at offset ${delivery.offset}, delivery ${delivery.deliveryCount}`;
  const end = member.endAtLimit(delivery);
  const failed = end === null ? "a job has failed" : `a job was ${end}`;
  logger.warn(outcome.type === "reject" ? "a job was rejected" : failed, {
    reason: `${job}: ${outcome.reason}`,
  });
  return outcome;
}

const NO_RETRY_REASON = "the handler asked for a retry";

/** Gives a job its `signal`, which is created only if the handler reads it, and which a copy of the job lacks. */
class LockedJob {
  readonly #lock: JobLock;

  constructor(lock: JobLock) {
    this.#lock = lock;
  }

  get signal(): AbortSignal {
    return this.#lock.signal;
  }
}

function retryMsOf(delay: Duration): number {
  const ms = msOf(typeof delay === "number" ? Math.ceil(delay) : delay, "retryIn: delay");
  if (ms <= MAX_RETRY_AFTER_MS) return ms;
  throw new UsageError(
    `retryIn: delay is ${ms} ms; expected at most ${MAX_RETRY_AFTER_MS}, which is 24 days`,
  );
}
