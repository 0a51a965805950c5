/**
 * Runs a command for each record of `sluice work`. The command gets the record on standard input and in environment
 * variables, never as an argument. Its exit code accepts, rejects or postpones the record; any other end releases it
 * for a retry. If the command cannot be started, `run` throws, which stops the worker.
 */

import { keyOf } from "../../client/group/topic_partitions.ts";
import type { Delivery, Outcome } from "../../client/share/deliveries.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { whyNotRunnable } from "../../common/platform/adapters/commands/executables.ts";
import { type RunningCommand, startCommand } from "../../common/platform/adapters/commands/user_command.ts";
import { BrokenPipeError } from "../../common/platform/process.ts";
import { within } from "../../common/platform/time/within.ts";
import { type CliContext, warn } from "../context.ts";
import type { WorkOptions } from "./command.ts";
import { ACCEPTED, failure, fieldsOf, type Jobs, OPTIONAL_FIELD } from "./jobs.ts";

const PREFIX = "SLUICE_";
/** The variables with the passwords of Sluice's commands and nodes. A job has no need for those of its worker. */
const SECRET_VARIABLE =
  /^SLUICE_(\w+_)?(PASSWORD|SECRET\w*|JAAS_CONFIG|FIRST_USERS|KEYSTORE_KEY|SESSION_TOKEN)$/;
/**
 * The default exit code with which a command rejects a record: EX_DATAERR of sysexits.h, "the input data was
 * incorrect".
 */
const REJECT_CODE = 65;
/** With --postpone, the exit code that delays a job without using a delivery attempt: EX_TEMPFAIL of sysexits.h. */
const POSTPONE_CODE = 75;
/**
 * Upper limit for the total size of a record's environment variables. Linux cannot start a process with a variable
 * longer than 128 KiB.
 */
const MAX_VARIABLE_BYTES = 120_000;
/** How long the processes of a job may take to exit after SIGTERM, before they get SIGKILL. */
const KILL_AFTER_MS = 2_000;
const POLL_MS = 20;
/** How a command ends that writes to a closed pipe: by the signal, or with the exit code that a shell makes of it. */
const BROKEN_PIPE: readonly unknown[] = ["SIGPIPE", 141];
/** The exit codes of a shell, or of env(1), that could not start a program. */
const NOT_STARTED: readonly unknown[] = [126, 127];
/** How many characters from the end of a command's standard error are kept for the failure reason. */
const DETAIL_LENGTH = 500;

export function commandJobs(words: readonly string[], options: WorkOptions, context: CliContext): Jobs {
  const { rejectCode = REJECT_CODE, postpone } = options;
  const { jobTimeoutMs } = options;
  const { process, platform: { timers, clock } } = context;
  if (rejectCode > 255) {
    throw new UsageError(`invalid --reject-code ${rejectCode}; expected an exit code of at most 255`);
  }
  if (postpone !== undefined && rejectCode === POSTPONE_CODE) {
    throw new UsageError(`invalid --reject-code ${rejectCode}; --postpone uses this exit code`);
  }
  const cannotRun = (reason: string) => new CommandError(`cannot run "${words[0]}": ${reason}`);
  function checkCommand(): void {
    const obstacle = whyNotRunnable(words[0]!);
    if (obstacle !== null) throw cannotRun(obstacle);
  }
  checkCommand();
  // This process may itself be a job of another worker. It has then inherited variables such as SLUICE_KEY that
  // describe the other worker's record. These variables are not passed on.
  const inherited = Object.entries(process.environment())
    .filter(([name]) => !(name.startsWith(PREFIX) && OPTIONAL_FIELD.test(name.slice(PREFIX.length))))
    .filter(([name]) => !SECRET_VARIABLE.test(name));
  const running = new Set<RunningCommand>();

  /**
   * Waits for a command to end, and returns its exit code or signal, or null if the job times out or `signal` aborts.
   * Before a retry it ends the job's processes, so that none runs beside that retry.
   */
  async function waitForExit(
    command: RunningCommand,
    delivery: Delivery,
    signal: AbortSignal,
  ): Promise<number | string | null> {
    running.add(command);
    try {
      const aborted = new Promise<null>((resolve) => signal.addEventListener("abort", () => resolve(null)));
      const ending = Promise.race([command.ended, aborted]);
      const end = await (jobTimeoutMs === undefined ? ending : within(timers, jobTimeoutMs, ending));
      if (end === 0 || end === rejectCode || await terminateProcesses(command)) return end;
      const job = `${keyOf(delivery)} at offset ${delivery.offset}`;
      await warn(context, [
        `a process that the job of ${job} has started is still running, and may run beside a retry; it is a daemon, or belongs to another user`,
      ]).catch(() => {});
      return end;
    } finally {
      running.delete(command);
    }
  }

  /** Sends SIGTERM and later SIGKILL to the processes of a job. Returns false if one is known to survive. */
  async function terminateProcesses(command: RunningCommand): Promise<boolean> {
    const killMs = clock.monotonicMs() + KILL_AFTER_MS;
    for (let isFirst = true; command.hasProcesses(); isFirst = false) {
      const lateMs = clock.monotonicMs() - killMs;
      if (isFirst || lateMs >= 0) command.signal(isFirst ? "SIGTERM" : "SIGKILL");
      if (lateMs >= KILL_AFTER_MS) {
        await command.ended;
        return !command.hasProcesses();
      }
      await timers.sleep(POLL_MS);
    }
    return await command.isDrained();
  }

  /** Throws if nobody reads standard output any more, because every job would then fail. Only a write shows that. */
  async function checkOutput(): Promise<void> {
    try {
      await process.stdout.write(encodeUtf8("\n"));
    } catch (error) {
      if (!(error instanceof BrokenPipeError)) throw error;
      throw new CommandError("cannot run jobs: standard output is closed");
    }
  }

  async function run(delivery: Delivery, signal: AbortSignal): Promise<Outcome> {
    const variables = [...fieldsOf(delivery)].map(([name, value]) => [PREFIX + name, value] as const);
    const bytes = sum(variables.map((pair) => encodeUtf8(pair.join("=")).length));
    if (bytes > MAX_VARIABLE_BYTES) {
      const reason =
        `the record's key and headers are too large for environment variables: ${bytes} bytes, and the ` +
        `limit is ${MAX_VARIABLE_BYTES}`;
      return { type: "reject", reason };
    }
    const decoder = new TextDecoder();
    let detail = "";
    let end;
    try {
      end = await waitForExit(
        startCommand(words, {
          input: delivery.value ?? new Uint8Array(0),
          environment: Object.fromEntries([...inherited, ...variables]),
          onStderr(part) {
            detail = (detail + decoder.decode(part, { stream: true })).slice(-DETAIL_LENGTH);
            process.stderr.write(part).catch(() => {});
          },
        }),
        delivery,
        signal,
      );
    } catch (error) {
      checkCommand();
      throw cannotRun(messageOf(error));
    }
    if (end === 0) return ACCEPTED;
    if (end === POSTPONE_CODE && postpone !== undefined) return { type: "unused", retryAfterMs: postpone };
    if (NOT_STARTED.includes(end)) checkCommand();
    if (BROKEN_PIPE.includes(end)) await checkOutput();
    const summary = end === null
      ? signal.aborted ? messageOf(signal.reason) : `timeout after ${jobTimeoutMs} ms`
      : `${typeof end === "number" ? "exit code" : "ended by"} ${end}`;
    return failure(summary, { isRejected: end === rejectCode, detail });
  }

  return { run, stop() {}, kill: () => running.forEach((command) => command.signal("SIGKILL")) };
}
