/**
 * Implements `client.work`: validates the options, and starts a `ShareWorker` with its own connections. The worker
 * calls the handler for each record ("job") of a share group. If the cluster id changes, it continues with the new
 * cluster.
 */

import type { CloseOptions, Job, Worker, WorkOptions } from "./index.d.cts";
import { Cluster } from "../../client/cluster.ts";
import { EVERY_MINUTE } from "../../client/warnings.ts";
import { MAX_RETRY_AFTER_MS } from "../../client/share/deliveries.ts";
import { MAX_ATTEMPTS, type RetryChoices } from "../../client/share/group_settings.ts";
import { MAX_RATE_JOBS, type Rate } from "../../client/share/rate_limit.ts";
import { MAX_PARALLEL, ShareWorker } from "../../client/share/worker.ts";
import { UsageError } from "../../common/core/errors.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { ANY, FUNCTION, integer, type Rule, TEXT } from "../../common/core/input/rules.ts";
import { Alarm } from "../../common/platform/time/alarm.ts";
import { within } from "../../common/platform/time/within.ts";
import { closeTimeoutMsOf } from "./close_options.ts";
import { durationMsOf } from "./durations.ts";
import { ON_UNREADABLE, onAbort, publicly, SIGNAL, throwPublic } from "./calls.ts";
import { type JobRunner, runJob } from "./job_run.ts";
import { JobTimeouts } from "./job_timeouts.ts";
import type { ReaderParts } from "./reader_parts.ts";
import { closeOwner, isolated } from "./running_jobs.ts";

/** A call of a generator runs none of its code, so each job would be accepted undone. */
const NO_GENERATOR: Rule = [
  "a function that is not a generator",
  (value) => !Object.prototype.toString.call(value).includes("Generator"),
];

const WORK_OPTIONS: Readonly<Record<keyof WorkOptions, Rule>> = {
  group: TEXT,
  parallel: integer(1, MAX_PARALLEL),
  timeout: ANY,
  rate: ANY,
  attempts: integer(1, MAX_ATTEMPTS),
  backoff: ANY,
  maxBackoff: ANY,
  onUnreadable: ON_UNREADABLE,
  key: ANY,
  value: ANY,
  signal: SIGNAL,
};

/** A closing worker warns after this time, and keeps waiting for its jobs. */
const SLOW_STOP_MS = 30_000;
/** After the timeout of `close`, how long it still waits for the brokers to take the records back. */
const RELEASE_TIMEOUT_MS = 2_000;

interface WorkerParts<V, K> extends ReaderParts {
  handle(job: Job<V, K>): unknown;
}

export function startWorker<V, K>(
  given: string | readonly string[],
  options: WorkOptions<V, K>,
  parts: WorkerParts<V, K>,
): Worker {
  const topics = topicsOf(given);
  checkOptions("work", options, WORK_OPTIONS);
  checkValue("work: the handler", parts.handle, FUNCTION);
  checkValue("work: the handler", parts.handle, NO_GENERATOR);
  const serdes = parts.formats.serdes(options, "deserialize");
  const { timeout = Infinity, onUnreadable = "throw" } = options;
  const timeoutMs = timeout === Infinity ? null : durationMsOf(timeout, "work: timeout", 1);
  const timeouts = timeoutMs === null ? null : new JobTimeouts(parts.cluster, timeoutMs);
  const { clock, logger, timers } = parts.cluster;
  let cluster = new Cluster(parts.identity.pinned());
  const member: ShareWorker = new ShareWorker(cluster, {
    topic: topics,
    groupId: options.group,
    parallel: options.parallel ?? 1,
    rate: options.rate === undefined ? undefined : rateOf(options.rate),
    retries: retriesOf(options),
    stopsWhenEmpty: false,
    waitsAtStart: true,
    // Each job gets its own async context, so that `AsyncLocalStorage` values do not leak into the next job.
    handle: isolated((delivery, lock) => runJob(delivery, lock, runner)),
  });
  const runner: JobRunner<V, K> = {
    serdes,
    timeouts,
    member,
    onUnreadable,
    handle: parts.handle,
    events: parts.events,
    tracing: parts.tracing,
    platform: parts.cluster,
    warnings: new WarningLimiter(parts.cluster, EVERY_MINUTE),
    owners: [member, parts.open],
  };
  const slowStop = new Alarm(parts.cluster, () => {
    if (member.isIdle) return;
    logger.warn("a closing worker is still waiting for its running jobs", {
      reason: `topic "${topics.join('", "')}", for ${
        SLOW_STOP_MS / 1000
      } s; a job may be awaiting a close that was called outside it`,
    });
  });
  const stop = () => {
    member.stop();
    // Skips the retries that wait for a timed-out handler. Running jobs keep their timeouts.
    timeouts?.stop();
    if (!member.isIdle) slowStop.set(clock.monotonicMs() + SLOW_STOP_MS);
  };
  const stopListening = onAbort(options.signal, stop);
  const stopFollowing = parts.identity.onReplaced(() => {
    cluster.close();
    cluster = new Cluster(parts.identity.pinned());
    runner.serdes = parts.formats.serdes(options, "deserialize");
    member.startOver(cluster);
  });
  const ended = member.run().finally(() => {
    stopListening();
    stopFollowing();
    slowStop.cancel();
    cluster.close();
    parts.open.delete(reader);
  });
  // The client's health check reports a failed worker until another one starts with the same topics and group.
  const recordFailure = parts.failures.onStart("worker", topics, options.group);
  ended.catch(recordFailure);
  // Ignores the error here, because the worker's `done` promise reports it.
  const settled = ended.catch(() => {});
  const endWithin = async (timeoutMs: number) => {
    if (await within(timers, timeoutMs, settled) !== null) return;
    const reason = `the worker was closed with a timeout of ${timeoutMs} ms`;
    const count = member.abandonJobs(new DOMException(reason, "TimeoutError"));
    if (count > 0) logger.warn(`aborted ${count} running ${count === 1 ? "job" : "jobs"}`, { reason });
    await within(timers, RELEASE_TIMEOUT_MS, settled);
    parts.open.delete(reader);
  };
  const close = async (options?: CloseOptions) => {
    const timeoutMs = publicly(() => closeTimeoutMsOf(options));
    // If a job of this worker calls `close`, the call resolves at once, because waiting would be a deadlock.
    await closeOwner(member, () => {
      stop();
      return timeoutMs === null ? settled : endWithin(timeoutMs);
    });
  };
  const reader = { close, stall: () => ({ part: "worker", topics, forMs: member.stalledMs }) as const };
  parts.open.add(reader);
  return {
    done: ended.catch(throwPublic),
    pause: () => void member.setPaused(true),
    resume: () => void member.setPaused(false),
    close,
    [Symbol.asyncDispose]: close,
  };
}

function topicsOf(given: string | readonly string[]): string[] {
  const topics = [given].flat();
  if (topics.length === 0) throw new UsageError("work: the list of topics is empty");
  for (const topic of topics) checkValue("work: the topic", topic, TEXT);
  const twice = topics.find((topic, index) => topics.indexOf(topic) < index);
  if (twice !== undefined) throw new UsageError(`work: the list of topics has "${twice}" twice`);
  return topics;
}

function rateOf(rate: NonNullable<WorkOptions["rate"]>): Rate {
  checkOptions("work: rate", rate, { jobs: ANY, per: ANY });
  checkValue("work: rate: jobs", rate.jobs, integer(1, MAX_RATE_JOBS));
  return { jobs: rate.jobs, perMs: durationMsOf(rate.per, "work: rate: per", 1) };
}

function retriesOf(options: WorkOptions<unknown, unknown>): RetryChoices {
  const pauseMs = (name: "backoff" | "maxBackoff") => {
    if (options[name] === undefined) return undefined;
    const ms = durationMsOf(options[name], `work: ${name}`);
    checkValue(`work: ${name} in ms`, ms, integer(0, MAX_RETRY_AFTER_MS));
    return ms;
  };
  const backoffMs = pauseMs("backoff");
  const maxBackoffMs = pauseMs("maxBackoff");
  if ((backoffMs ?? 0) > (maxBackoffMs ?? Infinity)) {
    throw new UsageError(
      `work: maxBackoff is ${maxBackoffMs} ms; expected at least the backoff of ${backoffMs} ms`,
    );
  }
  return { attempts: options.attempts, backoffMs, maxBackoffMs };
}
