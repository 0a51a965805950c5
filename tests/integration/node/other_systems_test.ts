/** What other processors and systems need, as far as Bun on Linux can show it. `deno task platforms` runs the rest. */

import assert from "node:assert/strict";
import { root, runProgram } from "../../../scripts/checks/check.ts";
import { bunPath } from "../../../scripts/runtimes.ts";
import { processorQuota } from "../../../src/common/platform/adapters/process/system_traits.ts";
import { temporaryDirectory } from "../../harness/broker.ts";

async function inBun(code: string, variables: readonly string[] = []): Promise<string> {
  const { success, output } = await runProgram("env", [...variables, bunPath(), "--eval", code]);
  assert(success, output);
  return output;
}

Deno.test("snappy and lz4 give the same bytes without SIMD, as on a CPU without AVX", async () => {
  const code = `
    import { WASM_BASE64 } from "${root}src/common/records/compression/lz/lz77_wasm.ts";
    import { lz4CompressBlock, lz4DecompressBlock } from "${root}src/common/records/compression/lz/lz77.ts";
    import { snappyCompress, snappyDecompress } from "${root}src/common/records/compression/lz/snappy.ts";
    const text = Array.from({ length: 1500 }, (_, at) => "abcdefghijklmnopqrstuvw".slice(0, at % 23).repeat(at % 5) + at);
    const data = Buffer.from(text.join());
    const [lz4, snappy] = [lz4CompressBlock(data, 0, data.length).slice(), snappyCompress(data)];
    console.log(WebAssembly.validate(Buffer.from(WASM_BASE64, "base64")));
    console.log(data.equals(lz4DecompressBlock(lz4, 0, lz4.length, { history: null, maxBytes: data.length })));
    console.log(data.equals(snappyDecompress(snappy, data.length)));
    console.log(Bun.hash(lz4), Bun.hash(snappy));`;
  const [, ...usual] = (await inBun(code)).split("\n");
  assert.deepEqual(usual.slice(0, 2), ["true", "true"]);
  assert.deepEqual((await inBun(code, ["BUN_JSC_useWasmSIMD=0"])).split("\n"), ["false", ...usual]);
});

Deno.test("on macOS, the Bun build follows each disk sync with a full drive flush through fcntl on another thread", async () => {
  // F_GETFD stands for F_FULLFSYNC.
  const printed = await inBun(`
    import { fstatSync } from "node:fs";
    import { driveFlush } from "${root}src/common/platform/adapters/bun/drive_flush.ts";
    import { FsDisk } from "${root}src/common/platform/adapters/disk/fs_disk.ts";
    const flush = driveFlush({ library: "libc.so.6", command: 1 });
    const flushed = [];
    const disk = new FsDisk(null, null, async (descriptor) => {
      await flush(descriptor);
      flushed.push(fstatSync(descriptor).isDirectory() ? "directory" : "file");
    });
    const folder = "${temporaryDirectory()}";
    await Promise.all(["a", "b"].map((name) => disk.open(folder + "/" + name, { create: true }).sync()));
    await disk.writeFileAtomic(folder + "/c", new Uint8Array(1));
    const broken = new FsDisk(null, null, driveFlush({ library: "missing", command: 1 }));
    console.log(flushed.join(), await broken.open(folder + "/a").sync().catch(({ code }) => code));`);
  assert.equal(printed, "file,file,file,directory io");
});

Deno.test("the usable core count is derived from the cgroup v1 or v2 CPU quota, rounded up, and is unlimited without a quota", () => {
  const quota = (files: Readonly<Record<string, string>>) => processorQuota((path) => files[path] ?? "");
  const [own, groups] = ["/proc/self/cgroup", "/sys/fs/cgroup"];
  assert.equal(quota({}), Infinity);
  assert.equal(quota({ [own]: "0::/\n", [`${groups}/cpu.max`]: "max 100000\n" }), Infinity);
  assert.equal(quota({ [own]: "0::/\n", [`${groups}/cpu.max`]: "150000 100000\n" }), 2);
  const slice = {
    [`${groups}/a.slice/cpu.max`]: "50000 100000\n",
    [`${groups}/a.slice/b/cpu.max`]: "max 100000\n",
  };
  assert.equal(quota({ [own]: "0::/a.slice/b\n", ...slice }), 1);
  const first = {
    [own]: "5:cpuset:/\n4:cpu,cpuacct:/docker/1\n",
    [`${groups}/cpu,cpuacct/cpu.cfs_period_us`]: "100000\n",
  };
  assert.equal(quota({ ...first, [`${groups}/cpu,cpuacct/cpu.cfs_quota_us`]: "300000\n" }), 3);
  assert.equal(quota({ ...first, [`${groups}/cpu,cpuacct/cpu.cfs_quota_us`]: "-1\n" }), Infinity);
});

Deno.test("with core.autocrlf=true, as in Git for Windows, a checked-out file still has LF line endings", async () => {
  const path = "src/manual/running.md";
  const stored = await runProgram("git", [
    "-c",
    "core.autocrlf=true",
    "cat-file",
    "--filters",
    `HEAD:${path}`,
  ]);
  assert(stored.success && !stored.output.includes("\r"), stored.output.slice(0, 200));
});
