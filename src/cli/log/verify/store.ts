/** Verifies a cluster's tiered storage. */

import { UsageError } from "../../../common/core/errors.ts";
import { planStore, verifyStore } from "../../../engine/tier/inspect/verify_store.ts";
import type { CliContext } from "../../context.ts";
import { openStoreAt } from "../../shared/connection/store_access.ts";
import type { VerifyCommandOptions } from "./command.ts";
import { reportOn } from "./findings.ts";

export async function verifyStoreAt(options: VerifyCommandOptions, context: CliContext): Promise<number> {
  const { directory: url, deep } = options;
  const store = await openStoreAt(url, options, context);
  const partitions = await planStore(store);
  if (partitions === null) {
    throw new UsageError(`"${url}" is not the remote storage of a cluster: it has no segments`);
  }
  return await reportOn(options, context, {
    partitions: partitions.length,
    verify: (report) => verifyStore(partitions, { store, report, deep }),
  });
}
