import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { batch } from "../../../harness/batches.ts";
import { runCommand } from "../../../harness/command.ts";
import { oldRecordsOf } from "../../common/records/old_records.ts";
import { MetadataVersion } from "../../../../src/common/metadata/features.ts";
import { mirrorRecord } from "../../../../src/common/metadata/mirrors.ts";
import {
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "../../../../src/common/metadata/record_codec.ts";

const golden = fileURLToPath(new URL("../../../golden/kafka_data_dir", import.meta.url));

async function inDirectory(run: (directory: string) => Promise<void>): Promise<void> {
  const directory = Deno.makeTempDirSync({ prefix: "sluice-dump-" });
  try {
    await run(directory);
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
}

function joined(...parts: Uint8Array[]): Uint8Array {
  return new Uint8Array(parts.flatMap((part) => [...part]));
}

const at = { timestamp: 1_700_000_000_000 };
const first = batch([
  { ...at, key: "k", value: "one", headers: [["h", "v"]] },
  { ...at, value: new Uint8Array([0, 255]) },
]);
const second = batch([{ ...at, key: "k", value: null }], { baseOffset: 2 });
const third = batch([{ ...at, value: "three" }], { baseOffset: 3 });

Deno.test("dump: the default format has one line per batch and record", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    Deno.writeFileSync(path, joined(first, second));
    const { code, stdout } = await runCommand(["log", "dump", path]);
    assert.equal(code, 0);
    assert.equal(
      stdout,
      `${path}: segment, ${first.length + second.length} bytes
at 0: offsets 0 to 1, 2 records, ${first.length} bytes, none, epoch -1, 2023-11-14T22:13:20.000Z
       0  2023-11-14T22:13:20.000Z  "k" = "one"  [h: "v"]
       1  2023-11-14T22:13:20.000Z  null = <2 bytes 00ff>
at ${first.length}: offsets 2 to 2, 1 record, ${second.length} bytes, none, epoch -1, 2023-11-14T22:13:20.000Z
       2  2023-11-14T22:13:20.000Z  "k" = null
`,
    );
  });
});

Deno.test("dump: control characters in headers and values are escaped", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    const headers = [["h\x1b]0;x\x07\n", "v\x9b\u202e"]] as const;
    Deno.writeFileSync(path, batch([{ ...at, value: "a\u2028b", headers }]));
    const { stdout } = await runCommand(["log", "dump", path]);
    assert.equal(
      stdout.split("\n")[2],
      '       0  2023-11-14T22:13:20.000Z  null = "a\\u2028b"  [h\\u001b]0;x\\u0007\\n: "v\\u009b\\u202e"]',
    );
  });
});

Deno.test("dump: --batches prints only batch headers, and --from skips the records before the given offset", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    Deno.writeFileSync(path, joined(first, second, third));
    const kinds = async (...options: string[]) => {
      const { stdout } = await runCommand(["log", "dump", "-o", "json", ...options, path]);
      return stdout.trim().split("\n").map((line) => JSON.parse(line)).map((line) =>
        line.type === "batch" ? `batch ${line.baseOffset}` : `record ${line.offset}`
      );
    };
    assert.deepEqual(await kinds("--batches"), ["batch 0", "batch 2", "batch 3"]);
    assert.deepEqual(await kinds("--from", "1"), [
      ...["batch 0", "record 1", "batch 2", "record 2", "batch 3", "record 3"],
    ]);
    assert.deepEqual(await kinds("--batches", "--from", "3"), ["batch 3"]);
  });
});

Deno.test("dump: sluice.properties is printed as JSON names and values", async () => {
  await inDirectory(async (directory) => {
    Deno.writeTextFileSync(`${directory}/sluice.properties`, "controller.port=4711\ncontrollers=\n");
    const { stdout } = await runCommand(["log", "dump", "-o", "json", `${directory}/sluice.properties`]);
    const entry = JSON.parse(stdout);
    assert.deepEqual([entry["controller.port"], entry.controllers], ["4711", ""]);
  });
});

Deno.test("dump: a corrupt batch is reported with its byte position and exit code 1, and the valid batches around it are printed", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    const bytes = joined(first, second, third);
    bytes[first.length + second.length - 1]! ^= 1;
    Deno.writeFileSync(path, bytes.subarray(0, bytes.length));
    const { code, stdout, stderr } = await runCommand(["log", "dump", "-o", "json", "--batches", path]);
    assert.equal(code, 1);
    assert.deepEqual(stdout.trim().split("\n").map((line) => JSON.parse(line).baseOffset), [0, 3]);
    assert.match(
      stderr,
      new RegExp(
        `^${RegExp.escape(path)}: damaged at byte ${first.length}: crc mismatch .* offsets 2 to 2\n$`,
      ),
    );
    Deno.writeFileSync(path, bytes.subarray(0, bytes.length - 5));
    const torn = await runCommand(["log", "dump", "-o", "json", "--batches", path]);
    assert.equal(torn.code, 1);
    const lines = torn.stderr.trim().split("\n");
    assert.equal(lines.length, 2);
    const place = first.length + second.length;
    assert.match(
      lines[1]!,
      new RegExp(`damaged at byte ${place}: truncated; the last ${third.length - 5} bytes`),
    );
  });
});

Deno.test("dump: invalid compressed data is reported as corruption although the checksum is valid", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    const { writeCrc } = await import("../../../../src/common/records/batch.ts");
    const broken = batch([{ ...at, value: "x".repeat(500) }], { compression: "gzip" });
    broken[61]! ^= 0xff;
    writeCrc(broken, 0);
    Deno.writeFileSync(path, broken);
    const { code, stderr } = await runCommand(["log", "dump", path]);
    assert.equal(code, 1);
    assert.match(stderr, /damaged at byte 0: decompress gzip/);
  });
});

Deno.test("dump: the partition directory's name selects the record decoder unless --decode is set; undecodable records print raw", async () => {
  await inDirectory(async (directory) => {
    Deno.mkdirSync(`${directory}/__consumer_offsets-7`);
    const path = `${directory}/__consumer_offsets-7/00000000000000000000.log`;
    Deno.writeFileSync(path, first);
    const auto = await runCommand(["log", "dump", path]);
    assert.equal(auto.code, 0, "somebody else's record in an internal topic is no damage");
    assert.match(auto.stdout, /"k" = "one" {2}\(not decoded: .*\) {2}\[h: "v"\]/);
    const none = await runCommand(["log", "dump", "--decode", "none", path]);
    assert.doesNotMatch(none.stdout, /not decoded/);
    const inside = await runCommand(["log", "dump", "-o", "json", "00000000000000000000.log"], {
      env: { PWD: `${golden}/__consumer_offsets-0` },
    });
    assert.equal(inside.code, 1, "the file is not in the directory of this test's process");
    const moved = `${directory}/00000000000000000000.log`;
    Deno.copyFileSync(`${golden}/__consumer_offsets-0/00000000000000000000.log`, moved);
    const plain = await runCommand(["log", "dump", moved]);
    assert.doesNotMatch(plain.stdout, /OffsetCommit/);
    const told = await runCommand(["log", "dump", "--decode", "offsets", moved]);
    assert.match(
      told.stdout,
      /OffsetCommit\(group: "classic-group", topic: "segments", partition: 0\) = v4 \(offset: 4,/,
    );
  });
});

Deno.test("dump: unused space at the end of an index prints a notice and exits with 0, and an incomplete entry exits with 1", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000010.index`;
    const entries = new DataView(new ArrayBuffer(40));
    for (const [index, number] of [1, 0, 5, 700].entries()) entries.setInt32(index * 4, number);
    const bytes = new Uint8Array(entries.buffer);
    Deno.writeFileSync(path, bytes);
    const roomy = await runCommand(["log", "dump", path]);
    assert.equal(roomy.code, 0);
    assert.equal(
      roomy.stdout,
      `${path}: offset index, 40 bytes\n  offset 11  position 0\n  offset 15  position 700\n`,
    );
    assert.equal(roomy.stderr, `${path}: 24 bytes at the end are not used yet\n`);
    Deno.writeFileSync(path, bytes.subarray(0, 15));
    const torn = await runCommand(["log", "dump", path]);
    assert.equal(torn.code, 1);
    assert.equal(torn.stderr, `${path}: damaged at byte 8: an incomplete entry of 7 bytes\n`);
  });
});

Deno.test("dump: a corrupt checkpoint is reported with the cause", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/recovery-point-offset-checkpoint`;
    Deno.writeTextFileSync(path, "0\n2\norders 0 12\n");
    const { code, stderr } = await runCommand(["log", "dump", path]);
    assert.equal(code, 1);
    assert.equal(
      stderr,
      `${path}: damaged: cannot read checkpoint: it has 1 entries, but its header declares 2\n`,
    );
  });
});

Deno.test("dump: a missing file exits with 1 and an unknown file type with 2, and each error message contains the file name", async () => {
  const missing = await runCommand(["log", "dump", "/nowhere/00000000000000000000.log"]);
  assert.equal(missing.code, 1);
  assert.match(missing.stderr, /\/nowhere\/00000000000000000000\.log/);
  const odd = await runCommand(["log", "dump", "letter.txt"]);
  assert.equal(odd.code, 2);
  assert.match(odd.stderr, /cannot dump "letter\.txt": unknown file type; pass a checkpoint file/);
});

Deno.test("dump: exits quietly when its reader closes the pipe", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    const parts = Array.from(
      { length: 2000 },
      (_, index) => batch([{ ...at, value: "x".repeat(80) }], { baseOffset: index }),
    );
    Deno.writeFileSync(path, joined(...parts));
    const { code, stdout, stderr } = await runCommand(["log", "dump", path], { readerTakes: 100_000 });
    assert.equal(code, 0);
    assert.ok(stdout.length < 200_000);
    assert.equal(stderr, "");
  });
});

Deno.test("dump: magic 0 and 1 messages are decoded, and timestamps beyond 2^53 are printed with all digits", async () => {
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000100.log`;
    for (const name of ["magic 0 lz4", "magic 1 gzip", "nanoseconds"]) {
      const { bytes, records } = oldRecordsOf(name);
      Deno.writeFileSync(path, bytes);
      const { code, stdout } = await runCommand(["log", "dump", path, "--output", "json"]);
      assert.equal(code, 0);
      const [header, ...lines] = stdout.trim().split("\n");
      const { baseOffset, lastOffset, recordsCount } = JSON.parse(header!);
      assert.deepEqual([baseOffset, lastOffset, recordsCount], [100, 104, 5], name);
      for (const [index, { offset, timestamp }] of records.entries()) {
        // Numbers beyond 2^53-1 are text, which every reader of JSON keeps.
        const shown = Number.isSafeInteger(Number(timestamp)) ? timestamp : `"${timestamp}"`;
        assert.ok(lines[index]!.includes(`"offset":${offset},"timestamp":${shown},`), lines[index]);
      }
    }
  });
});

Deno.test("dump: no output format reveals a secret of the metadata log without --show-secrets", async () => {
  const config = (name: string, value: string): MetadataRecordDraft => ({
    type: "ConfigRecord",
    data: { resourceType: 4, resourceName: "1", name, value },
  });
  const credential = (key: Uint8Array): MetadataRecordDraft => ({
    type: "UserScramCredentialRecord",
    data: { name: "ann", mechanism: 1, salt: key, storedKey: key, serverKey: key, iterations: 4096 },
  });
  await inDirectory(async (directory) => {
    const path = `${directory}/00000000000000000000.log`;
    /** Returns the lines of the records in a dump of metadata that contains `secret`. */
    const dumpWith = async (secret: string, flags: readonly string[]) => {
      const records = [
        config("log.retention.ms", "12345"),
        config("listener.name.out.ssl.key.password", secret),
        config("custom.plugin.token", secret),
        mirrorRecord("client", "standby", { "sasl.jaas.config": secret }),
        credential(new TextEncoder().encode(secret)),
      ].map((record) => ({ ...at, value: encodeMetadataRecord(record, MetadataVersion.V4_3_IV0) }));
      Deno.writeFileSync(path, batch(records));
      const { stdout } = await runCommand(["log", "dump", path, ...flags]);
      return stdout.trimEnd().split("\n").slice(-records.length).join("\n");
    };
    const decoded = ["--decode", "metadata"];
    for (const flags of [[], ["-o", "json"], decoded, [...decoded, "-o", "json"]]) {
      assert.equal(await dumpWith("first", flags), await dumpWith("another", flags));
    }
    assert.match(await dumpWith("first", decoded), /12345.*standby.*\[hidden\]/s);
    assert.match(await dumpWith("first", [...decoded, "--show-secrets"]), /standby.*first/);
  });
});
