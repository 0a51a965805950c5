/**
 * Runs `sluice work`: a share group member that runs a command or sends an HTTP request for each record. Failed jobs
 * are reported, but the command fails only if the worker itself cannot continue. The first stop signal lets running
 * jobs finish, and the second kills them.
 */

import { keyOf } from "../../client/group/topic_partitions.ts";
import { ShareWorker } from "../../client/share/worker.ts";
import { withCommas } from "../../common/core/text/amounts.ts";
import { UsageError } from "../../common/core/errors.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { type CliContext, sayLine, sayOnTerminal, warn } from "../context.ts";
import { listenForInterrupts } from "../shared/terminal/interrupt.ts";
import type { WorkOptions } from "./command.ts";
import { commandJobs } from "./command_jobs.ts";
import { type Jobs, repeatedHeaderOf } from "./jobs.ts";
import { serviceJobs } from "./service_jobs.ts";

const WAITING =
  "waiting for unfinished records; each is delayed, held by another worker, behind an open transaction, " +
  "or waiting to be retried or written to the dead-letter topic";

export async function runWork(options: WorkOptions, context: CliContext): Promise<void> {
  const topics = topicsOf(options);
  const jobs = jobsOf(options, context);
  const counts = { accept: 0, release: 0, reject: 0, givenUp: 0, unused: 0 };
  const failures: unknown[] = [];
  let hasWarnedOfRepeatedHeader = false;
  let runningJobs = 0;
  await withCluster(options, context, async (cluster) => {
    const worker: ShareWorker = new ShareWorker(cluster, {
      topic: topics,
      rate: options.rate,
      retries: { attempts: options.attempts, backoffMs: options.backoff, maxBackoffMs: options.maxBackoff },
      groupId: options.group,
      parallel: options.parallel,
      stopsWhenEmpty: options.exit,
      ready: jobs.ready?.(),
      onWaiting: () => void sayLine(context, `${context.command}: ${WAITING}`).catch(() => {}),
      async handle(delivery, lock) {
        const repeated = hasWarnedOfRepeatedHeader ? undefined : repeatedHeaderOf(delivery);
        if (repeated !== undefined) {
          hasWarnedOfRepeatedHeader = true;
          const fact = `${keyOf(delivery)} at offset ${delivery.offset} repeats the header ${
            JSON.stringify(repeated)
          }`;
          warn(context, [`${fact}; jobs get only the last value of a header`]).catch(() => {});
        }
        runningJobs++;
        const outcome = await jobs.run(delivery, lock.signal).catch((error) => {
          // No job can run. This record is not at fault, so it is deferred without using a delivery attempt.
          failures.push(error);
          worker.stop();
          return { type: "defer" } as const;
        });
        runningJobs--;
        // A job whose acquisition lock was lost is not counted: its outcome is not sent, and the worker has warned.
        if (outcome.type === "defer" || !lock.isHeld()) return outcome;
        if (outcome.type === "accept" || outcome.type === "unused") {
          lock.onResult = (isStored) => {
            if (isStored) counts[outcome.type]++;
          };
          return outcome;
        }
        const end = outcome.type === "release" ? worker.endAtLimit(delivery) : null;
        counts[end === null ? outcome.type : "givenUp"]++;
        const job = `${keyOf(delivery)} at offset ${delivery.offset}, delivery ${delivery.deliveryCount}`;
        const result = end ?? (outcome.type === "reject" ? "rejected" : "released");
        // Ignores a failed write to standard error, so that it cannot change the outcome of the job.
        await sayLine(context, `${context.command}: ${job}: ${result}: ${outcome.reason}`).catch(() => {});
        return outcome;
      },
    });
    const interrupts = listenForInterrupts(context, () => {
      worker.stop();
      jobs.stop();
      sayOnTerminal(context, "Finishing the running jobs. Press Ctrl-C again to kill them.").catch(() => {});
    }, { onForced: () => jobs.kill(), isBusy: () => runningJobs > 0 });
    const releases = listenForPauses(worker, context);
    try {
      await worker.run();
    } finally {
      jobs.stop();
      for (const release of [...releases, interrupts.release]) release();
    }
  });
  if (failures.length > 0) throw failures[0];
  const [accepted, released, rejected, givenUp, postponed] = Object.values(counts)
    .map((count) => withCommas(count));
  const rest = (counts.givenUp === 0 ? "" : `, ${givenUp} given up`) +
    (counts.unused === 0 ? "" : `, ${postponed} postponed`);
  await sayOnTerminal(context, `${accepted} accepted, ${released} released, ${rejected} rejected${rest}`);
}

/** The signals are those of Resque and Laravel. Node keeps SIGUSR1 for its debugger, and SIGTSTP is Ctrl-Z. */
function listenForPauses(worker: ShareWorker, context: CliContext): (() => void)[] {
  const setPaused = (isPaused: boolean, news: string) => {
    if (worker.setPaused(isPaused)) sayLine(context, `${context.command}: ${news}`).catch(() => {});
  };
  return [
    context.process.onSignal(
      "SIGUSR2",
      () => setPaused(true, "paused until SIGCONT; the running jobs continue"),
    ),
    context.process.onSignal("SIGCONT", () => setPaused(false, "resumed")),
  ];
}

function topicsOf({ topic }: WorkOptions): string[] {
  const topics = topic.split(",");
  if (topics.length === 1 || (!topics.includes("") && new Set(topics).size === topics.length)) return topics;
  throw new UsageError(`invalid topics "${topic}"; expected different names with commas between them`);
}

function jobsOf(options: WorkOptions, context: CliContext): Jobs {
  const { post, words, jobTimeoutMs, group } = options;
  if (jobTimeoutMs === 0) {
    throw new UsageError("invalid --timeout 0; expected a duration above 0, such as 30s");
  }
  if ((options.backoff ?? 0) > (options.maxBackoff ?? Infinity)) {
    throw new UsageError("--max-backoff is shorter than --backoff");
  }
  if (group === "") throw new UsageError("--group is empty; pass the id of a share group");
  if (post !== undefined && words.length > 0) {
    throw new UsageError("--post and a command cannot be used together");
  }
  if (post !== undefined && options.postpone !== undefined) {
    throw new UsageError("--postpone is for a command; a service responds with status 429 or 503 instead");
  }
  if (post !== undefined) return serviceJobs(post, options, context);
  if (words.length === 0) throw new UsageError('missing command; pass "-- COMMAND" or --post URL');
  return commandJobs(words, options, context);
}
