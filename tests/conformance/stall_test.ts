import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { textOf } from "./case.ts";
import { runtimes } from "./surroundings.ts";

for (const { name, command: [command, ...before] } of runtimes) {
  Deno.test(`on ${name}, a second thread sends datagrams in order during a stall, and lets the process exit`, async () => {
    const args = [...before, fileURLToPath(new URL("stalled_sender.ts", import.meta.url))];
    const signal = AbortSignal.timeout(90_000);
    const { code, stdout, stderr } = await new Deno.Command(command, { args, signal }).output();
    assert.equal(code, 0, textOf(stderr));
    assert.match(textOf(stdout), /^(1,)+2/);
  });
}
