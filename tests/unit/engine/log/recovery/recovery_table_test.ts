/** Each row of the recovery tables has a directory that leads to it, and the log that results. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { setBaseOffset } from "../../../../../src/common/records/batch.ts";
import {
  INVENTORY,
  LEADER_EPOCH_CHECKPOINT,
  offsetName,
} from "../../../../../src/engine/log/files/file_names.ts";
import type { OpenLogOptions } from "../../../../../src/engine/log/recovery/log_loader.ts";
import {
  END_CASES,
  SCAN_CASES,
  SEGMENT_CASES,
  START_CASES,
} from "../../../../../src/engine/log/recovery/recovery_table.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchAt, batchOf, openTinyLog } from "../../../../harness/log_world.ts";

const DIRECTORY = "/data/t-0";
const BATCH_BYTES = batchAt([0, 0]).length;
const CLEAN = { isRepairable: true, lastWriter: "sluice", lastEnd: "closed", recoveryPoint: 9 } as const;
const KILLED = { lastEnd: "killed", recoveryPoint: 6 } as const;
const POWER_CUT = { lastEnd: "unknown", recoveryPoint: 0 } as const;

const pathOf = (baseOffset: number, suffix = ".log") => `${DIRECTORY}/${offsetName(baseOffset)}${suffix}`;
const batches = (...offsets: number[]) => Uint8Array.from(offsets.flatMap((at) => [...batchAt([at, at])]));

/** A closed log with the offsets 0 to 8, in segments that begin at 0, 3 and 6. */
class Directory {
  readonly disk = new CrashDisk();

  static async create(): Promise<Directory> {
    const directory = new Directory();
    const config = { segmentBytes: 3 * BATCH_BYTES };
    const { log } = await openTinyLog(directory.disk, { isRepairable: true, config });
    for (let offset = 0; offset < 9; offset++) appended(log.appendAsFollower(batches(offset)));
    await log.flushWithNames();
    await log.flusher.idle();
    assert(await log.close());
    return directory;
  }

  write(baseOffset: number, bytes: Uint8Array): Promise<void> {
    return this.disk.writeFileAtomic(pathOf(baseOffset), bytes);
  }

  flipLastByte(baseOffset: number): Promise<void> {
    const bytes = this.disk.readFile(pathOf(baseOffset));
    return this.write(baseOffset, bytes.with(-1, bytes.at(-1)! ^ 1));
  }

  /** Removes the files which show that the closed segments were synced. */
  unsync(): this {
    for (const path of [`${DIRECTORY}/${INVENTORY}`, ...[0, 3, 6].map((at) => pathOf(at, ".index"))]) {
      this.disk.remove(path);
    }
    return this;
  }
}

interface Scenario {
  change?(directory: Directory): unknown;
  readonly options?: Partial<OpenLogOptions>;
  /** The offsets of the log, and what is wrong with it. */
  readonly result: string;
  readonly message?: RegExp;
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  "corrupt start offset": {
    options: { logStartOffset: 7 },
    result: "0-9",
    message: /ignored the start offset 7/,
  },
  "lost start offset": {
    change: ({ disk }) =>
      disk.writeFileAtomic(`${DIRECTORY}/${LEADER_EPOCH_CHECKPOINT}`, encodeUtf8("0\n1\n0 2\n")),
    options: { lastWriter: "unknown" },
    result: "0-9",
    message: /offsets before 2 .* can be read again/,
  },
  "saved start offset": { options: { ...KILLED, logStartOffset: 4 }, result: "4-9" },

  "obsolete segment": {
    change: (files) => files.write(1, batches(1)),
    result: "0-9",
    message: /is not used/,
  },
  "outdated inventory": {
    async change(files) {
      await files.write(0, batches(1, 2, 4, 5));
      files.disk.remove(pathOf(3));
    },
    options: KILLED,
    result: "0-9",
  },
  "changed segment": { change: (files) => files.write(3, batches(3)), result: "0-9, repair 3-6" },
  "known gap": {
    async change(files) {
      await files.write(0, batches(1, 2));
      files.disk.remove(pathOf(3));
    },
    result: "0-9, repair 3-6",
  },
  "new gap": { change: (files) => files.unsync().disk.remove(pathOf(3)), result: "0-9, repair 3-6" },
  "interrupted truncation": {
    change: ({ disk }) => disk.rename(pathOf(6), pathOf(6, ".log.deleted")),
    options: { ...POWER_CUT, recoveryPoint: 6 },
    result: "0-6",
  },
  "missing active segment": {
    change: ({ disk }) => disk.remove(pathOf(6)),
    result: "0-6, short, loss",
    message: /last segment .* is missing/,
  },

  "unclean shutdown": { options: KILLED, result: "0-9", message: /nothing was truncated/ },
  "clean shutdown": { result: "0-9", message: /^$/ },
  "wrong end offset": { change: (files) => files.write(6, batches(6, 7, 24)), result: "0-9" },
  "corrupt end": {
    change: (files) => files.write(6, batches(6, 7, 8).slice(0, -5)),
    options: { lastWriter: "other" },
    result: "0-8, short, loss",
  },

  "valid segment": { change: (files) => files.unsync(), options: POWER_CUT, result: "0-9" },
  "compacted by Kafka": {
    change: (files) => files.unsync().write(3, batches(4)),
    options: { ...POWER_CUT, lastWriter: "other" },
    result: "0-9",
  },
  "lost end of a segment": {
    change: (files) => files.unsync().write(3, batches(3)),
    options: POWER_CUT,
    result: "0-4, loss",
  },
  "corrupt closed segment": {
    change: (files) => files.flipLastByte(3),
    options: KILLED,
    result: "0-9, repair 3-6, loss",
  },
  "torn write": {
    change: (files) => files.write(6, batches(6, 7, 8, 9).slice(0, -5)),
    options: KILLED,
    result: "0-9",
  },
  // Simulator seed 54 reported the loss of an offset that had never been written.
  "corrupt trimmed batch": {
    change: (files) => files.unsync().flipLastByte(6),
    options: { ...KILLED, logStartOffset: 9 },
    result: "9-9, loss",
  },
  "corrupt last batch": {
    change: (files) => files.unsync().flipLastByte(6),
    options: KILLED,
    result: "0-8, short, loss",
  },
  "invalid tail": {
    change: (files) => files.unsync().flipLastByte(3),
    options: POWER_CUT,
    result: "0-5, loss",
  },
};

for (const row of [START_CASES, SEGMENT_CASES, END_CASES, SCAN_CASES].flat()) {
  Deno.test(`recovery: ${row.name}`, async () => {
    const { change, options, result, message = /(?:)/ } = SCENARIOS[row.name] ?? assert.fail("no scenario");
    const directory = await Directory.create();
    await change?.(directory);
    const { action } = row;
    let isChosen = false;
    let isLost = false;
    const get = () => {
      isChosen = true;
      return action;
    };
    Object.defineProperty(row, "action", { get });
    const { log, events } = await openTinyLog(directory.disk, {
      ...CLEAN,
      ...options,
      onLoss: () => isLost = true,
    })
      .finally(() => Object.defineProperty(row, "action", { value: action }));
    assert(isChosen, "the scenario leads to another row");
    const found = [
      `${log.logStartOffset}-${log.logEndOffset}`,
      ...log.integrity.ranges.map(({ from, to }) => `repair ${from}-${to}`),
      ...log.isShort ? ["short"] : [],
      ...isLost ? ["loss"] : [],
    ];
    assert.equal(found.join(", "), result);
    assert.match(events.map((event) => event.message).join("\n"), message);
  });
}

Deno.test("a corrupt last batch that reaches beyond the start offset leaves the log short", async () => {
  const last = batchOf(["a", "b", "c"]);
  setBaseOffset(last, 0, 9);
  // A flip lowers either count in the header by two, so that the batch seems to end at the start offset.
  const flips = { lastOffsetDelta: 26, recordsCount: 60, value: last.length - 2 };
  for (const [field, at] of Object.entries(flips)) {
    const directory = (await Directory.create()).unsync();
    await directory.write(6, Uint8Array.from([...batches(6, 7, 8), ...last.with(at, last[at]! ^ 2)]));
    const { log } = await openTinyLog(directory.disk, { ...CLEAN, ...KILLED, logStartOffset: 10 });
    assert.deepEqual([log.logEndOffset, log.isShort], [10, true], field);
  }
});
