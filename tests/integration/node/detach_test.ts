/** `sluice broker --detach` returns when the node serves, and fails if it does not start. */

import assert from "node:assert/strict";
import { dirname } from "node:path";
import { temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const detached = (...flags: string[]) => runSluice(["broker", "--detach", "--http", "off", ...flags]);

Deno.test("a detached broker serves after its command has returned, and stops on a signal to the printed pid", async () => {
  const directory = temporaryDirectory();
  const { code, stdout, stderr } = await detached(
    "--listen",
    "127.0.0.1:0",
    "--data-dir",
    `${directory}/data`,
  );
  assert.equal(code, 0, stderr);
  const [, address, pid, log] = /serves on (\S+) .*\n.* pid (\d+); its log is (.*)\n$/.exec(stdout)!;
  try {
    const sluice = commands(address!);
    await sluice.succeed("produce greetings --value hello");
    assert.equal(await sluice.output("consume greetings --exit"), "hello\n");
    const second = await detached("--listen", address!, "--data-dir", `${directory}/other`);
    assert.deepEqual([second.code, second.stdout], [1, ""]);
    assert.match(second.stderr, /in use/);
  } finally {
    Deno.kill(Number(pid), "SIGTERM");
  }
  await eventually(() => assert.match(Deno.readTextFileSync(log!), /stopped/));
  Deno.removeSync(dirname(log!), { recursive: true });
});

Deno.test("with --log-format json, the one line of a detached broker has its pid and its log", async () => {
  const { stdout } = await detached("--listen", "127.0.0.1:0", "--ephemeral", "--log-format", "json");
  const { event, pid, logFile, dataDir } = JSON.parse(stdout);
  Deno.kill(pid, "SIGTERM");
  assert.equal(event, "ready");
  await eventually(() => assert.throws(() => Deno.statSync(dataDir), Deno.errors.NotFound));
  Deno.removeSync(dirname(logFile), { recursive: true });
});
