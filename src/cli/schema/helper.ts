/**
 * `sluice schema-helper MS BYTES`: the helper process that parses schemas under time and memory limits (see
 * src/tools/registry/sandbox). Only Sluice itself starts this command.
 */

import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { systemClock } from "../../common/platform/adapters/system_time.ts";
import { watchJobs } from "../../common/platform/adapters/process/watchdog.ts";
import type { Process } from "../../common/platform/process.ts";
import { JobRunner } from "../../tools/registry/sandbox/job_runner.ts";
import {
  GREETING,
  type Job,
  LIMIT_MARK,
  readMessage,
  startOfMessage,
} from "../../tools/registry/sandbox/messages.ts";
import { parserOf } from "../../common/schemas/parse.ts";

/** Runs schema jobs from standard input until that input ends. */
export async function runHelper(process: Process): Promise<void> {
  const [maxBusyMs, allowedBytes] = process.args.slice(1).map(Number) as [number, number];
  const { place, residentBytes, baseBytes } = await watchJobs({ maxBusyMs, allowedBytes }, LIMIT_MARK);
  const runner = new JobRunner({ parserOf, nowMs: () => systemClock.monotonicMs(), place });
  await process.stdout.write(encodeUtf8(GREETING));
  for (let job; (job = await readMessage<Job>(process.stdin)) !== null;) {
    const { head, body } = await runner.run(job);
    const isSpent = residentBytes() - baseBytes > allowedBytes / 2;
    await process.stdout.write(startOfMessage({ ...head, isSpent }, body.length));
    if (body.length > 0) await process.stdout.write(body);
  }
}
