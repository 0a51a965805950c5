import assert from "node:assert/strict";
import { currentPlatform } from "../../../../../src/common/platform/adapters/current.ts";
import { unixTest } from "../../../../harness/systems.ts";

unixTest("a named pipe is read as data arrives, as for a shell's <(...)", async () => {
  const { disk } = await currentPlatform();
  const directory = Deno.makeTempDirSync();
  const path = `${directory}/pipe`;
  const script = 'mkfifo "$0" && echo && { printf one; read -r _; printf two; } >"$0"';
  const writer = new Deno.Command("sh", { args: ["-c", script, path], stdin: "piped", stdout: "piped" })
    .spawn();
  const reader = writer.stdout.getReader();
  await reader.read();
  const pipe = disk.open(path, { readOnly: true });
  const target = new Uint8Array(100);
  const next = async () => new TextDecoder().decode(target.subarray(0, await pipe.read(target, 0)));
  assert.equal(await next(), "one");
  const answer = writer.stdin.getWriter();
  await answer.write(new Uint8Array([10]));
  assert.deepEqual([await next(), await next()], ["two", ""]);
  pipe.close();
  await Promise.all([answer.close(), reader.cancel(), writer.status]);
  Deno.removeSync(directory, { recursive: true });
});
