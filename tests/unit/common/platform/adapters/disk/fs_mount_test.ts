/** A mount that hangs: opening a pipe takes until somebody opens its other end. */

import assert from "node:assert/strict";
import { FsMount } from "../../../../../../src/common/platform/adapters/disk/fs_mount.ts";
import { temporaryDirectory } from "../../../../../harness/broker.ts";
import { becomes } from "../../../../../harness/eventually.ts";

Deno.test({
  name:
    "creating a file that blocks on a mounted file system times out, and the handle that is opened later is closed",
  ignore: Deno.build.os === "windows",
  async fn() {
    const pipe = `${temporaryDirectory()}/pipe`;
    assert.ok((await new Deno.Command("mkfifo", { args: [pipe] }).output()).success);
    const mount = new FsMount(100);
    await assert.rejects(mount.create(pipe), {
      code: "io",
      message: `create ${pipe}: no response for 0.1 s`,
    });
    using other = await Deno.open(pipe, { read: true });
    // The end of the pipe comes when nobody has it open for writing.
    assert.equal(await other.read(new Uint8Array(1)), null);
    await becomes(() => mount.exists(pipe).catch(() => false), true);
  },
});
