/** What a platform must do with functions for other threads. Without threads, the checksums must be the same. */

import assert from "node:assert/strict";
import { hexChecksum } from "../../src/engine/tier/store/transfers.ts";
import type { Case } from "./case.ts";

export const threadCases: readonly Case[] = [
  {
    name: "concurrent checksums of shared memory equal those of its copies",
    async run({ platform }) {
      const shared = new Uint8Array(new SharedArrayBuffer(200_000));
      shared.set(platform.random.bytes(shared.length));
      const views = [shared, shared.subarray(7, 70_001), shared.subarray(5, 5)];
      for (const kind of ["crc32c", "md5"] as const) {
        assert.deepEqual(
          await Promise.all(views.map((view) => hexChecksum(kind, view, platform))),
          await Promise.all(views.map((view) => hexChecksum(kind, Uint8Array.from(view), {}))),
        );
      }
    },
  },
];
