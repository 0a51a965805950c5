/** Deletion removes Sluice's own name of a file, and leaves the operator's other names intact. */

import assert from "node:assert/strict";
import { LogDisk } from "../../../src/engine/log/files/log_disk.ts";
import { createLogContext } from "../../../src/engine/log/log_context.ts";
import { PIECE_BYTES, removeDirectoryGradually } from "../../../src/engine/log/retention/gradual_removal.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";

for (const link of ["link", "symlink"] as const) {
  Deno.test(`removing a segment keeps the bytes of a copy that was made with ${link}`, async () => {
    const root = await Deno.makeTempDir();
    try {
      await Deno.mkdir(`${root}/t-0`);
      await Deno.writeFile(`${root}/backup`, new Uint8Array(3 * PIECE_BYTES));
      await Deno[link](`${root}/backup`, `${root}/t-0/0.log`);
      const context = createLogContext({ platform: denoPlatform() });
      await removeDirectoryGradually({ ...context, disk: new LogDisk(context.disk) }, `${root}/t-0`);
      assert.equal(context.disk.exists(`${root}/t-0`), false);
      assert.equal(context.disk.fileSize(`${root}/backup`), 3 * PIECE_BYTES);
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  });
}
