/**
 * Runs the handler of `work` for one record, and turns what it does into the record's outcome.
 *
 * The outcome is a share group acknowledgement (KIP-932), which the worker sends. Returning accepts the record, and
 * throwing releases it for a retry, unless the handler has called `reject`, `retryIn` or `postpone`. A deferral means
 * that the handler did not run: the worker backs off, and the record is tried again.
 */

import type {
  Duration,
  Job,
  JobEvent,
  ReceivedRecord,
  UnreadableRecordError,
  WorkOptions,
} from "./index.d.cts";
import type { ClusterOptions } from "../../client/cluster.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { type Delivery, idOf, MAX_RETRY_AFTER_MS, type Outcome } from "../../client/share/deliveries.ts";
import type { Deferral } from "../../client/share/job_slots.ts";
import type { JobLock, ShareWorker } from "../../client/share/worker.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { RegistryOutage } from "../../common/serdes/schemas.ts";
import type { Serdes } from "../../common/serdes/serde.ts";
import { publicErrorOf, UnreadableError } from "./calls.ts";
import { delayMsOf } from "./durations.ts";
import type { Events } from "./events.ts";
import { decodeRecord, schemasFor } from "./formats.ts";
import type { JobTimeouts } from "./job_timeouts.ts";
import { JobScope } from "./running_jobs.ts";
import type { Processing, Tracing } from "./tracing.ts";

export interface JobRunner<V, K> {
  /** Changes when the cluster is replaced. */
  serdes: Serdes;
  /** Null for no limit. */
  readonly timeouts: JobTimeouts | null;
  readonly platform: Pick<ClusterOptions, "logger" | "clock">;
  readonly warnings: WarningLimiter;
  readonly events: Events;
  readonly tracing: Tracing | null;
  readonly member: ShareWorker;
  /** The objects whose `close` waits for the jobs. */
  readonly owners: readonly object[];
  readonly onUnreadable: NonNullable<WorkOptions["onUnreadable"]>;
  handle(job: Job<V, K>): unknown;
}

/** How a job has ended, and what its handler has thrown, if anything. */
interface Ending {
  readonly outcome: Outcome;
  readonly error?: unknown;
}

const ACCEPTED: Ending = { outcome: { type: "accept" } };
const DEFERRED: Deferral = { type: "defer" };
const NO_RETRY_REASON = "the handler asked for a retry";
const MAX_CAUSES = 5;

/**
 * Decodes a record and runs its job. The promise rejects, which stops the worker, if the schema registry denies access.
 */
export async function runJob<V, K>(
  delivery: Delivery,
  lock: JobLock,
  runner: JobRunner<V, K>,
): Promise<Outcome | Deferral> {
  let record;
  try {
    for (let loading; (loading = schemasFor(runner.serdes, delivery, delivery)) !== null;) await loading;
    record = decodeRecord<V, K>(runner.serdes, delivery, delivery);
  } catch (error) {
    return await onUnreadable(error, delivery, lock, runner);
  }
  return await new JobRun(delivery, lock, runner).run(record);
}

/** One call of the handler. */
class JobRun<V, K> {
  readonly delivery: Delivery;
  readonly lock: JobLock;
  readonly runner: JobRunner<V, K>;
  /** The outcome that the handler has chosen through its job, if any. */
  chosen: Outcome | null = null;
  hasEnded = false;
  startMs: number | undefined;
  readonly #scope: JobScope;
  #span: Processing | undefined;

  constructor(delivery: Delivery, lock: JobLock, runner: JobRunner<V, K>) {
    this.delivery = delivery;
    this.lock = lock;
    this.runner = runner;
    this.#scope = new JobScope(runner.owners);
  }

  async run(record: ReceivedRecord<V, K>): Promise<Outcome | Deferral> {
    const { timeouts, member } = this.runner;
    const job = new RunningJob(record, this);
    let ending;
    try {
      // The worker may have been closed while the record's schema was loading.
      if (member.isStopping) return DEFERRED;
      if (timeouts === null) await this.#start(job);
      else if (!await timeouts.run(this.delivery, this.lock, () => this.#start(job))) return DEFERRED;
      ending = this.chosen === null ? ACCEPTED : { outcome: this.chosen };
    } catch (error) {
      ending = failureOf(error, this.chosen);
    } finally {
      this.#scope.end();
    }
    return this.#end(ending);
  }

  #start(job: Job<V, K>): unknown {
    const { events, tracing, member, platform, handle } = this.runner;
    if (events.isHeard) {
      this.startMs = platform.clock.monotonicMs();
      events.emit({ type: "job.started", ...factsOf(this.delivery, member) });
    }
    const span = this.#span = tracing?.process(job, member.groupOf(this.delivery));
    return span === undefined ? this.#scope.run(handle, job) : span.run(() => this.#scope.run(handle, job));
  }

  #end(ending: Ending): Outcome {
    const span = this.#span;
    this.hasEnded = true;
    if (span !== undefined && "reason" in ending.outcome) span.fail(ending.error ?? ending.outcome.reason);
    span?.end();
    if (ending !== ACCEPTED || this.runner.events.isHeard) report(ending, this, this.runner);
    return ending.outcome;
  }
}

/** If the handler chose an outcome before throwing, that outcome is kept. A retry without a reason gets the error's. */
function failureOf(error: unknown, chosen: Outcome | null): Ending {
  const hasNoReason = chosen === null || chosen.type === "release" && chosen.reason === NO_RETRY_REASON;
  return { error, outcome: hasNoReason ? { ...chosen, type: "release", reason: reasonOf(error) } : chosen };
}

/** Handles a decoding error. A registry outage defers the job, because failing it would use up its delivery attempts. */
function onUnreadable<V, K>(
  error: unknown,
  delivery: Delivery,
  lock: JobLock,
  runner: JobRunner<V, K>,
): Outcome | Deferral | Promise<Outcome | Deferral> {
  if (error instanceof RegistryOutage) {
    runner.warnings.warn(
      "a worker waits for the schema registry",
      { reason: error.message },
      { key: delivery.topic },
    );
    return DEFERRED;
  }
  if (!(error instanceof UnreadableError)) throw error;
  const { onUnreadable: choice, platform: { logger } } = runner;
  if (choice !== "throw") {
    const handle = () =>
      choice === "skip"
        ? logger.warn("skipped a record that cannot be read", { reason: error.message })
        : choice(publicErrorOf(error) as UnreadableRecordError);
    return new JobRun<unknown, unknown>(delivery, lock, { ...runner, handle }).run(error.record);
  }
  const outcome = { type: "release", reason: error.message } as const;
  report({ outcome, error: publicErrorOf(error) }, { delivery, lock, startMs: undefined }, runner);
  return outcome;
}

/** Emits and logs a failure at once. Any other outcome is emitted after the broker has stored it. */
function report<V, K>(
  { outcome, error }: Ending,
  { delivery, lock, startMs }: { delivery: Delivery; lock: JobLock; startMs: number | undefined },
  { member, events, platform: { logger, clock } }: JobRunner<V, K>,
): void {
  // If the lock is lost, the outcome is not sent to the broker, and the worker has already logged that.
  const isHeld = lock.isHeld();
  const end = outcome.type === "release" ? member.endAtLimit(delivery) : null;
  if (events.isHeard) {
    const durationMs = startMs === undefined ? 0 : clock.monotonicMs() - startMs;
    const facts = { ...factsOf(delivery, member), durationMs };
    if ("reason" in outcome) {
      const final = isHeld && (outcome.type === "reject" || end !== null);
      events.emit({ type: "job.failed", ...facts, reason: outcome.reason, error, final });
    } else {
      const result = outcome.type === "accept" ? "accepted" : "postponed";
      lock.onResult = (isStored) =>
        events.emit({ type: "job.ended", ...facts, result: isStored ? result : "lost" });
    }
  }
  if (!isHeld || !("reason" in outcome)) return;
  const job = `${keyOf(delivery)} at offset ${delivery.offset}, delivery ${delivery.deliveryCount}`;
  const failed = end === null ? "a job has failed" : `a job was ${end}`;
  logger.warn(outcome.type === "reject" ? "a job was rejected" : failed, {
    reason: `${job}: ${outcome.reason}`,
  });
}

function factsOf(delivery: Delivery, member: ShareWorker): JobEvent {
  const { topic, partition, offset, deliveryCount } = delivery;
  return { id: idOf(delivery), group: member.groupOf(delivery), topic, partition, offset, deliveryCount };
}

/** The message of an error and those of its causes. `fetch`, for one, says only "fetch failed". */
function reasonOf(thrown: unknown): string {
  let reason = messageOf(thrown);
  let cause = Object(thrown).cause;
  for (let left = MAX_CAUSES; left > 0 && cause !== undefined && cause !== null; left--) {
    const text = messageOf(cause);
    if (!reason.includes(text)) reason += `; caused by: ${text}`;
    cause = Object(cause).cause;
  }
  return reason;
}

/**
 * The fields are set one by one, because `Object.assign` would take a tenth of a job's CPU time. The functions are
 * fields too, so that a handler can destructure its job.
 */
class RunningJob<V, K> implements Job<V, K> {
  declare readonly tombstone?: true;
  readonly topic;
  readonly partition;
  readonly offset;
  readonly timestamp;
  readonly key;
  readonly value;
  readonly headers;
  readonly rawHeaders;
  readonly id;
  readonly deliveryCount;
  readonly #run: JobRun<V, K>;

  constructor(record: ReceivedRecord<V, K>, run: JobRun<V, K>) {
    this.topic = record.topic;
    this.partition = record.partition;
    this.offset = record.offset;
    this.timestamp = record.timestamp;
    this.key = record.key;
    this.value = record.value;
    this.headers = record.headers;
    this.rawHeaders = record.rawHeaders;
    if (record.tombstone) this.tombstone = true;
    this.id = idOf(run.delivery);
    this.deliveryCount = run.delivery.deliveryCount;
    this.#run = run;
  }

  /** The signal is created on first use. Because this is a getter, `{ ...job }` does not include it. */
  get signal(): AbortSignal {
    return this.#run.lock.signal;
  }

  readonly reject = (reason = "no reason was given") =>
    this.#choose("reject", { type: "reject", reason: reasonOf(reason) });

  readonly retryIn = (delay: Duration | Date, reason = NO_RETRY_REASON) => {
    const retryAfterMs = waitMsOf("retryIn", delay, this.#run.runner.platform);
    this.#choose("retryIn", { type: "release", reason: reasonOf(reason), retryAfterMs });
  };

  readonly postpone = (delay: Duration | Date) => {
    const retryAfterMs = waitMsOf("postpone", delay, this.#run.runner.platform);
    this.#choose("postpone", { type: "unused", retryAfterMs });
  };

  #choose(call: string, outcome: Outcome): void {
    const { hasEnded, delivery, runner: { platform } } = this.#run;
    if (!hasEnded) {
      this.#run.chosen = outcome;
      return;
    }
    platform.logger.warn(`${call} has no effect after the job has ended`, {
      reason: `${
        keyOf(delivery)
      } at offset ${delivery.offset}; the handler must await the work that calls it`,
    });
  }
}

function waitMsOf(call: string, delay: Duration | Date, { clock }: Pick<ClusterOptions, "clock">): number {
  const ms = delayMsOf(delay, `${call}: delay`, clock.wallMs());
  if (ms <= MAX_RETRY_AFTER_MS) return ms;
  throw new UsageError(
    `${call}: delay is ${ms} ms; expected at most ${MAX_RETRY_AFTER_MS}, which is 24 days`,
  );
}
