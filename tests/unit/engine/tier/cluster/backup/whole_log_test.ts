/** The copy of the log with the schemas. */

import assert from "node:assert/strict";
import { readWholeLog } from "../../../../../../src/features/tier_recovery/backup/store_backup.ts";
import { StoreError } from "../../../../../../src/engine/tier/store/object_store.ts";
import { CrashDisk } from "../../../../../harness/crash_disk.ts";
import { manualPlatform, ManualTime } from "../../../../../harness/log_world.ts";
import { logOf } from "../../../../../harness/tier_world.ts";

Deno.test("backup: reading a log that was closed during the backup fails with a StoreError", async () => {
  const log = await logOf(2);
  const platform = manualPlatform(new CrashDisk(), new ManualTime());
  assert.ok((await readWholeLog(log, 20, platform)).length > 0);
  await log.close();
  await assert.rejects(readWholeLog(log, 20, platform), StoreError);
});
