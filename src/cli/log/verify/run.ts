/** Runs `sluice log verify` on a data directory or one partition. A URL of tiered storage is passed on to store.ts. */

import { UsageError } from "../../../common/core/errors.ts";
import {
  planVerification,
  verifyDirectory,
  type VerifyPlan,
} from "../../../engine/log/inspect/verify_directory.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { coresIn, memberDirectory } from "../../../node/cores/member_data.ts";
import { type CliContext, say } from "../../context.ts";
import type { VerifyCommandOptions } from "./command.ts";
import { reportOn } from "./findings.ts";

/**
 * Verifies a data directory. If it contains the directories of other brokers on this machine, those are verified too.
 * Resolves with the exit code.
 */
export async function runVerify(options: VerifyCommandOptions, context: CliContext): Promise<number> {
  if (/^[a-z0-9]+:\/\//.test(options.directory)) {
    return await (await import("./store.ts")).verifyStoreAt(options, context);
  }
  if (options.config !== undefined || options.set.length > 0) {
    throw new UsageError("--config and --set apply only to remote storage, such as s3://BUCKET/PREFIX");
  }
  const { disk } = context.platform;
  const given = context.process.withSlashes?.(options.directory) ?? options.directory;
  const directory = given.replace(/(?<=[^:])\/+$/, "");
  const others = coresIn(directory, disk).map((core) => memberDirectory(directory, core));
  let code = await verifyOne({ ...options, directory }, context);
  for (const other of others.filter((one) => planVerification(disk, one) !== null)) {
    code = Math.max(code, await verifyOne({ ...options, directory: other }, context));
  }
  return code;
}

async function verifyOne(options: VerifyCommandOptions, context: CliContext): Promise<number> {
  const { disk, timers } = context.platform;
  const { directory, deep } = options;
  const plan = planVerification(disk, directory);
  if (plan === null) {
    const hint = disk.exists(`${directory}/clusters`) ? "; for remote storage, use file:///DIRECTORY" : "";
    throw new UsageError(
      `"${directory}" is not a data directory: it has neither partitions nor meta.properties${hint}`,
    );
  }
  const isLive = isInUse(disk, plan);
  if (isLive) {
    await say(
      context,
      `a broker is using ${plan.dataDirectory}: data written during the check is not verified\n`,
    );
  }
  const sleep = (ms: number) => timers.sleep(ms);
  return await reportOn(options, context, {
    partitions: plan.partitions.length,
    verify: (report) => verifyDirectory(plan, { disk, report, isLive, deep, sleep }),
  });
}

/**
 * Whether a broker is using the directory. A Kafka broker is not detected, because it locks the directory in another
 * way.
 */
function isInUse(disk: Disk, { dataDirectory }: VerifyPlan): boolean {
  if (!disk.exists(`${dataDirectory}/.lock`)) return false;
  try {
    disk.lockDirectory(dataDirectory).release();
    return false;
  } catch (error) {
    // Only the error code "locked" means that a broker is using the directory. Locking also fails on a read-only file
    // system, but a broker cannot run on such a file system.
    return error instanceof DiskError && error.code === "locked";
  }
}
