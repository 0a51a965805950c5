/**
 * The parent process of several brokers on one machine (`broker.cores`): one command starts them all, and one signal
 * stops them all. SIGHUP causes a rolling restart, unless it means that the terminal was closed. Once all are ready,
 * `shrink` decommissions the brokers beyond the configured number.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import type { Process } from "../../../common/platform/process.ts";
import { type CliContext, print } from "../../context.ts";
import { readyLine } from "../../../node/ready.ts";
import { Machine, type MachineRun } from "../../../node/cores/machine.ts";
import { MemberError } from "../../../node/cores/member.ts";
import type { Run } from "./run.ts";

/** Starts all brokers, reports when they are ready, and stops them on a signal. */
export async function serveAll(
  config: BrokerConfig,
  run: Run & Pick<MachineRun, "load">,
  context: CliContext,
): Promise<void> {
  const { process, platform } = context;
  const machine = new Machine(config, run, context);
  run.lastSteps.push(() => machine.kill());
  const releaseSignal = process.onSignal("SIGHUP", () => {
    if (hasLostTerminal(process)) run.stop("SIGHUP");
    else void machine.restart();
  });
  try {
    await Promise.race([machine.start(), run.stopped]);
    if (machine.isReady) {
      const ready = machine.ready(platform.clock.monotonicMs());
      const options = { format: config.get("logging.format"), isHttpSecure: config.get("http.tls") };
      await print(context, readyLine(ready, options)).catch(() => {});
      run.onReady(ready);
      void machine.shrink();
    }
    run.logger.info("stopping all brokers of this machine", { signal: await run.stopped });
  } catch (error) {
    if (!(error instanceof MemberError)) throw error;
    throw new CommandError(error.message, error.exitCode);
  } finally {
    releaseSignal();
    await machine.stop();
  }
}

/**
 * Returns true if a SIGHUP means that the terminal was closed. Returns false if a SIGHUP is a request to restart, as it
 * is for a system service.
 */
export function hasLostTerminal(
  { stdin, stdout, stderr, outlivesTerminal }: Pick<
    Process,
    "stdin" | "stdout" | "stderr" | "outlivesTerminal"
  >,
): boolean {
  if (outlivesTerminal) return false;
  return stdin.isLost() || (!stdin.isTerminal && (stdout.isTerminal || stderr.isTerminal));
}
