/** `sluice broker --detach`: starts the node in the background, and returns when it is ready or has failed. */

import { decodeUncached, encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { isReadyLine, readyIn } from "../../node/ready.ts";
import { type CliContext, ExitCode, print } from "../context.ts";
import { readAll } from "../shared/terminal/input.ts";
import { listenForInterrupts } from "../shared/terminal/interrupt.ts";

/** How often the log is searched for the line that reports readiness, in milliseconds. */
const POLL_MS = 5;

/**
 * The node writes to a file, because a pipe or a terminal of this process may close before the node stops. The log of
 * the start is repeated here, so that its warnings and errors are seen.
 */
export async function startDetached(context: CliContext): Promise<number> {
  const { process, platform: { disk, timers } } = context;
  const directory = process.makeTemporaryDirectory("sluice-log-");
  const logFile = `${directory}/sluice.log`;
  const interrupts = listenForInterrupts(context);
  const child = process.startAgain(
    process.args.filter((word) => word !== "--detach"),
    {},
    { outputFile: logFile },
  );
  let exitCode = null as number | null;
  const ended = child.ended.then((code) => exitCode = code);
  const readLog = async () => decodeUncached(await readAll(logFile, context, Infinity)).split(/(?<=\n)/);
  const showLog = (lines: readonly string[]) => process.stderr.write(encodeUtf8(lines.join("")));
  try {
    while (exitCode === null && !interrupts.asked) {
      await timers.sleep(POLL_MS);
      const lines = await readLog();
      const at = lines.findIndex((line) => line.endsWith("\n") && isReadyLine(line));
      if (at < 0 || exitCode !== null) continue;
      await showLog(lines.slice(0, at));
      await print(context, withProcess(lines[at]!, { pid: child.pid, logFile }));
      return ExitCode.DONE;
    }
    child.signal("SIGTERM");
    const code = await ended;
    await showLog(await readLog());
    disk.remove(directory);
    return interrupts.asked ? ExitCode.INTERRUPTED : code || ExitCode.FAILED;
  } finally {
    interrupts.release();
  }
}

function withProcess(
  line: string,
  { pid, logFile }: { readonly pid: number; readonly logFile: string },
): string {
  const ready = readyIn(line);
  return ready === null
    ? `${line}running in the background with pid ${pid}; its log is ${logFile}\n`
    : `${JSON.stringify({ ...ready, pid, logFile })}\n`;
}
