import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { copyTree } from "../../../harness/copy_tree.ts";
import { type CommandResult, runCommand } from "../../../harness/command.ts";
import { goldenFiles } from "../../../harness/kafka_data_dir.ts";
import { batches as batchesIn, setBaseOffset } from "../../../../src/common/records/batch.ts";
import { batchAt, type BatchPlace } from "../../../harness/log_world.ts";
import { oldFormats, oldRecordsOf } from "../../common/records/old_records.ts";

const golden = fileURLToPath(new URL("../../../golden/kafka_data_dir", import.meta.url));

/** What is in the segments of the directory, as Kafka reads it. */
const segments = goldenFiles().filter(({ file }) => file.endsWith(".log"));
const batches = segments.flatMap((one) => one.batches!);
const counts = {
  partitions: new Set(segments.map(({ file }) => file.slice(0, file.indexOf("/")))).size,
  segments: segments.length,
  batches: batches.length,
  records: batches.flatMap((one) => one.records).length,
  bytes: batches.reduce((sum, one) => sum + one.sizeInBytes, 0),
};

/** Verifies a copy of Kafka's data directory after `change`. */
async function verifyAfter(
  change: (directory: string) => void,
  ...options: string[]
): Promise<CommandResult & { readonly directory: string }> {
  const directory = Deno.makeTempDirSync({ prefix: "sluice-verify-" });
  try {
    copyTree(golden, directory);
    change(directory);
    return { ...await runCommand(["log", "verify", ...options, directory]), directory };
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
}

function change(path: string, edit: (bytes: Uint8Array) => Uint8Array | void): void {
  const bytes = Deno.readFileSync(path);
  Deno.writeFileSync(path, edit(bytes) ?? bytes);
}

function changeText(path: string, edit: (text: string) => string): void {
  const before = Deno.readTextFileSync(path);
  const after = edit(before);
  assert.notEqual(after, before);
  Deno.writeTextFileSync(path, after);
}

/** The only line about corruption, without the directory. */
function onlyCorruption({ code, stdout, directory }: CommandResult & { directory: string }): string {
  assert.equal(code, 1, stdout);
  const lines = stdout.trim().split("\n").filter((line) => / damaged( at byte \d+)?: /.test(line));
  assert.equal(lines.length, 1, stdout);
  assert.match(stdout, new RegExp(`: 1 damaged.* \\(${counts.partitions} partitions, `));
  return lines[0]!.replace(`${directory}/`, "");
}

Deno.test("verify: --deep reports a data directory written by Apache Kafka as sound, with its segment, batch and record counts", async () => {
  const { code, stdout, directory } = await verifyAfter(() => {}, "--deep");
  assert.equal(code, 0);
  const [line, ...rest] = stdout.trim().split("\n");
  assert.deepEqual(rest, []);
  const what = `${counts.partitions} partitions, ${counts.segments} segments, ${counts.batches} batches`;
  assert.ok(line!.startsWith(`${directory}: sound (${what}, ${counts.records} records, `), line);
});

Deno.test("verify: a changed byte in a batch header or in the record data is reported", async () => {
  // The header byte by byte, then some of the records. Of a last batch even a wrong offset must be noticed.
  for (const file of ["segments-1/00000000000000000000.log", "codecs-0/00000000000000000000.log"]) {
    const size = Deno.statSync(`${golden}/${file}`).size;
    for (let at = 0; at < size; at += at < 61 ? 1 : 97) {
      const { code, stdout } = await verifyOne(file, at);
      assert.ok(code === 1 || / note /.test(stdout), `${file} byte ${at}: ${stdout}`);
    }
  }
});

/** Verifies a partition, one byte of which is changed. */
async function verifyOne(file: string, at: number): Promise<CommandResult> {
  const directory = Deno.makeTempDirSync({ prefix: "sluice-verify-" });
  const partition = file.slice(0, file.indexOf("/"));
  try {
    copyTree(`${golden}/${partition}`, `${directory}/${partition}`);
    for (const name of ["replication-offset-checkpoint", ".kafka_cleanshutdown"]) {
      Deno.copyFileSync(`${golden}/${name}`, `${directory}/${name}`);
    }
    change(`${directory}/${file}`, (bytes) => void (bytes[at]! ^= 0x10));
    return await runCommand(["log", "verify", `${directory}/${partition}`]);
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
}

Deno.test("verify: reports a segment that is truncated within its first batch as damaged, and exits with 1", async () => {
  const found = await verifyAfter((directory) => {
    change(`${directory}/segments-1/00000000000000000000.log`, (bytes) => bytes.subarray(0, 100));
  });
  assert.equal(found.code, 1);
  assert.match(
    found.stdout,
    /segments-1\/00000000000000000000\.log: damaged at byte 0: truncated; the last 100 bytes/,
  );
});

Deno.test("verify: reports damage when a log ends before its checkpointed high watermark", async () => {
  const found = await verifyAfter((directory) => {
    const path = `${directory}/segments-1/00000000000000000000`;
    change(`${path}.log`, (bytes) => bytes.subarray(0, bytes.length - bytes.length / 3));
    Deno.truncateSync(`${path}.index`, 0);
    Deno.truncateSync(`${path}.timeindex`, 0);
    Deno.removeSync(`${directory}/segments-1/00000000000000000009.snapshot`);
    changeText(
      `${directory}/recovery-point-offset-checkpoint`,
      (text) => text.replace("segments 1 9", "segments 1 6"),
    );
  });
  assert.equal(
    onlyCorruption(found),
    "segments-1: damaged: the log ends at offset 6, but its high watermark is 9",
  );
});

Deno.test("verify: detects a missing segment in the middle of the log", async () => {
  const found = await verifyAfter((directory) => {
    for (const suffix of ["log", "index", "timeindex"]) {
      Deno.removeSync(`${directory}/segments-0/00000000000000000009.${suffix}`);
    }
  });
  assert.equal(
    onlyCorruption(found),
    "segments-0/00000000000000000018.log: damaged: offsets 9 to 17 are missing before it",
  );
});

Deno.test("verify: a missing segment below the cleaner checkpoint is treated as a compaction gap, with exit code 0", async () => {
  const found = await verifyAfter((directory) => {
    for (const suffix of ["log", "index", "timeindex"]) {
      Deno.removeSync(`${directory}/segments-0/00000000000000000009.${suffix}`);
    }
    changeText(
      `${directory}/cleaner-offset-checkpoint`,
      (text) => text.replace("\n1\n", "\n2\nsegments 0 18\n"),
    );
  });
  assert.equal(found.code, 0, found.stdout);
});

Deno.test("verify: a segment whose file name has a higher offset than its first batch is reported as damaged", async () => {
  const found = await verifyAfter((directory) => {
    for (const suffix of ["log", "index", "timeindex"]) {
      Deno.renameSync(
        `${directory}/segments-1/00000000000000000000.${suffix}`,
        `${directory}/segments-1/00000000000000000003.${suffix}`,
      );
    }
  });
  assert.equal(found.code, 1);
  assert.match(
    found.stdout,
    /00000000000000000003\.log: damaged at byte 0: unexpected offset 0; expected 3 or higher/,
  );
});

Deno.test("verify: detects index entries that point to the wrong position", async () => {
  const path = "__transaction_state-0/00000000000000000000";
  const shifted = await verifyAfter((directory) => {
    change(`${directory}/${path}.index`, (bytes) => void (bytes[7]! += 1));
  });
  assert.match(
    onlyCorruption(shifted),
    /00000000000000000000\.index: damaged at byte 0: no batch begins at position \d+$/,
  );
  const behind = await verifyAfter((directory) => {
    change(`${directory}/${path}.index`, (bytes) => void (bytes[bytes.length - 2]! += 1));
  });
  assert.match(onlyCorruption(behind), /\.index: damaged at byte 208: no batch begins at position \d+$/);
  const late = await verifyAfter((directory) => {
    change(`${directory}/${path}.timeindex`, (bytes) => void (bytes[7]! ^= 1));
  });
  assert.match(
    onlyCorruption(late),
    /\.timeindex: damaged at byte 0: timestamp \d+ does not match the largest timestamp, \d+, up to offset \d+$/,
  );
  const descending = await verifyAfter((directory) => {
    change(`${directory}/${path}.timeindex`, (bytes) => void bytes.copyWithin(12, 0, 12));
  });
  assert.match(onlyCorruption(descending), /\.timeindex: damaged at byte 12: timestamp \d+ follows \d+$/);
  const aborted = await verifyAfter((directory) => {
    change(`${directory}/transactions-0/00000000000000000001.txnindex`, (bytes) => void (bytes[9]! += 1));
  });
  assert.match(
    onlyCorruption(aborted),
    /\.txnindex: damaged at byte 0: offset 3 has no marker of producer 13$/,
  );
});

Deno.test("verify: reports a leader-epoch-checkpoint that contradicts the batches or whose epochs do not increase", async () => {
  const other = await verifyAfter((directory) => {
    changeText(`${directory}/segments-1/leader-epoch-checkpoint`, (text) => text.replace("0 0\n", "1 0\n"));
  });
  assert.equal(other.code, 1);
  assert.match(other.stdout, /offset 0 has leader epoch 0, but leader-epoch-checkpoint has 1/);
  const descending = await verifyAfter((directory) => {
    changeText(`${directory}/trimmed-0/leader-epoch-checkpoint`, (text) => text.replace("2 24", "0 24"));
  });
  assert.match(
    onlyCorruption(descending),
    /leader-epoch-checkpoint: damaged: .*epoch 0 at offset 24 follows epoch 0 at offset 17\)$/,
  );
});

Deno.test("verify: detects corrupt snapshots and metadata files", async () => {
  const producers = await verifyAfter((directory) => {
    change(`${directory}/codecs-0/00000000000000000060.snapshot`, (bytes) => void (bytes[20]! ^= 1));
  });
  assert.match(
    onlyCorruption(producers),
    /60\.snapshot: damaged: cannot read producer snapshot: crc mismatch$/,
  );
  const metadata = await verifyAfter((directory) => {
    change(
      `${directory}/__cluster_metadata-0/00000000000000000067-0000000001.checkpoint`,
      (bytes) => bytes.subarray(0, bytes.length - 75),
    );
  });
  assert.match(onlyCorruption(metadata), /\.checkpoint: damaged: the snapshot has no header or no footer$/);
  const text = await verifyAfter((directory) => {
    changeText(
      `${directory}/codecs-0/partition.metadata`,
      (text) => text.replace("version: 0", "version: x"),
    );
  });
  assert.match(
    onlyCorruption(text),
    /codecs-0\/partition\.metadata: damaged: cannot read partition\.metadata/,
  );
  const checkpoint = await verifyAfter((directory) => {
    changeText(`${directory}/log-start-offset-checkpoint`, (text) => text.replace("17", "seventeen"));
  });
  assert.match(
    onlyCorruption(checkpoint),
    /log-start-offset-checkpoint: damaged: .*"seventeen" is not a number/,
  );
});

Deno.test("verify: an incomplete last write after an unclean shutdown is reported as recoverable, with exit code 0", async () => {
  const found = await verifyAfter((directory) => {
    Deno.removeSync(`${directory}/.kafka_cleanshutdown`);
    const path = `${directory}/segments-1/00000000000000000000.log`;
    change(path, (bytes) => new Uint8Array([...bytes, ...bytes.subarray(0, 80)]));
  });
  assert.equal(found.code, 0, found.stdout);
  assert.match(
    found.stdout,
    /note at byte \d+: truncated; .*: incomplete write; the broker truncates it at the next start/,
  );
});

Deno.test("verify: a missing index file is reported as informational, with exit code 0", async () => {
  const found = await verifyAfter(
    (directory) => {
      Deno.removeSync(`${directory}/codecs-0/00000000000000000000.index`);
    },
    "-o",
    "json",
  );
  assert.equal(found.code, 0);
  const [note, summary] = found.stdout.trim().split("\n").map((line) => JSON.parse(line));
  assert.deepEqual(note, {
    type: "note",
    path: `${found.directory}/codecs-0/00000000000000000000.index`,
    position: null,
    message: "the index is missing; the broker will rebuild it",
  });
  assert.deepEqual(
    { ...summary, seconds: 0 },
    { type: "summary", directory: found.directory, ...counts, damages: 0, notes: 1, seconds: 0 },
  );
});

Deno.test("verify: refuses a directory that is not a data directory", async () => {
  const { code, stderr } = await runCommand(["log", "verify", fileURLToPath(new URL(".", import.meta.url))]);
  assert.equal(code, 2);
  assert.match(stderr, /is not a data directory: it has neither partitions nor meta\.properties/);
  const missing = await runCommand(["log", "verify", "/nowhere"]);
  assert.equal(missing.code, 1);
});

Deno.test("verify: a .cut file left by log recovery is reported, with exit code 0", async () => {
  const found = await verifyAfter((directory) => {
    const partition = `${directory}/segments-1`;
    const segment = Deno.readFileSync(`${partition}/00000000000000000000.log`);
    Deno.writeFileSync(`${partition}/00000000000000000000.log.1700000000000.cut`, segment.subarray(0, 70));
  });
  assert.equal(found.code, 0, found.stdout);
  assert.match(
    found.stdout,
    /0\.log\.1700000000000\.cut: .*a recovery or a repair removed from the log; delete/,
  );
});

/** Verifies a log of one segment with these batches. */
function verifyBatches(...places: readonly BatchPlace[]): Promise<CommandResult> {
  return verifyAfter((directory) => {
    Deno.mkdirSync(`${directory}/odd-0`);
    const bytes = places.flatMap((place) => [...batchAt(place)]);
    Deno.writeFileSync(`${directory}/odd-0/00000000000000000000.log`, new Uint8Array(bytes));
  });
}

Deno.test("verify: offset gaps between batches of one segment give an informational message, with exit code 0", async () => {
  const { code, stdout } = await verifyBatches([0, 1], [70, 71], [900, 901], [902, 902]);
  assert.equal(code, 0, stdout);
  assert.match(stdout, /odd-0.*: note at byte \d+: offsets are missing/);
});

Deno.test("verify: an offset gap between compressed magic 1 messages gives an informational message, with exit code 0", async () => {
  const { bytes, records } = oldRecordsOf("magic 1 gzip");
  const message = [...batchesIn(bytes)][0]!.view;
  for (const missing of [0, 1]) {
    const { code, stdout } = await verifyAfter((directory) => {
      const second = message.slice();
      setBaseOffset(second, 0, 2 * records.length - 1 + missing);
      const first = message.slice();
      setBaseOffset(first, 0, records.length - 1);
      Deno.mkdirSync(`${directory}/odd-0`);
      Deno.writeFileSync(
        `${directory}/odd-0/00000000000000000000.log`,
        new Uint8Array([...first, ...second]),
      );
    });
    assert.equal(code, 0, stdout);
    assert.equal(/odd-0.*: note at byte \d+: offsets are missing/.test(stdout), missing > 0, stdout);
  }
});

Deno.test("verify: repeated offsets pass with exit code 0, but decreasing offsets that may hide missing records exit with 1", async () => {
  const again = await verifyBatches([0, 1], [2, 3], [1, 2], [4, 4], [3, 3]);
  assert.equal(again.code, 0, again.stdout);
  assert.match(
    again.stdout,
    /note at byte \d+: unexpected offset 1; expected 4 or higher; other batches have/,
  );
  for (
    const [places, what] of [
      [[[0, 1], [0, 1], [4, 4]], "unexpected offset 0; expected 2 or higher"],
      [[[0, 1], [1, 2], [3, 3]], "unexpected offset 1; expected 2 or higher"],
      [[[0, 1], [66, 67], [4, 4]], "offsets 66 to 67 are out of order"],
    ] satisfies [BatchPlace[], string][]
  ) {
    const { code, stdout } = await verifyBatches(...places);
    assert.equal(code, 1, stdout);
    assert.match(stdout, new RegExp(`odd-0.*: damaged at byte \\d+: ${what}\n`));
  }
});

for (const { name, bytes, records } of oldFormats) {
  Deno.test(`verify: ${name}: the record count includes each legacy message, also those inside compressed wrapper messages`, async () => {
    for (const options of [[], ["--deep"]]) {
      const { code, stdout } = await verifyAfter((directory) => {
        Deno.mkdirSync(`${directory}/old-0`);
        Deno.writeFileSync(`${directory}/old-0/00000000000000000100.log`, bytes);
      }, ...options);
      assert.equal(code, 0, stdout);
      assert.match(stdout, new RegExp(`\\b${counts.records + records.length} records\\b`));
    }
  });
}
