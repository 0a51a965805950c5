import assert from "node:assert/strict";
import { commandFor, RUNTIMES } from "../harness/on_runtimes.ts";
import { textOf } from "./case.ts";

for (const name of RUNTIMES) {
  Deno.test(`on ${name}, a second thread sends datagrams in order during a stall, and lets the process exit`, async () => {
    const [command, ...args] = await commandFor(name, new URL("stalled_sender.ts", import.meta.url));
    const signal = AbortSignal.timeout(90_000);
    const { code, stdout, stderr } = await new Deno.Command(command, { args, signal }).output();
    assert.equal(code, 0, textOf(stderr));
    assert.match(textOf(stdout), /^(1,)+2/);
  });
}
