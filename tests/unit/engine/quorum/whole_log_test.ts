/** Reading the metadata log to its end, also what is not committed. */

import assert from "node:assert/strict";
import type { Offset } from "../../../../src/common/core/ids.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import type { MetadataLog } from "../../../../src/engine/quorum/files/metadata_log.ts";
import { imageOfLog } from "../../../../src/engine/quorum/commit_log.ts";
import { ManualTime } from "../../../harness/log_world.ts";

Deno.test("reading the whole metadata log fails with a DecodeError if the log is truncated during the read", async () => {
  const time = new ManualTime();
  const log = { endOffset: 10 as Offset, read: () => Promise.resolve(new Uint8Array(0)) };
  const image = imageOfLog(log as unknown as MetadataLog, emptyImage("c"), {
    clock: time.clock,
    timers: time,
  });
  await assert.rejects(image, { name: "DecodeError", message: /at 0: it was truncated during the read/ });
});
