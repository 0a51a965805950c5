/** Checks that the faults of the test network really happen, because other tests would pass without them. */

import assert from "node:assert/strict";
import { NETWORK_LAB, NetworkLab } from "../../chaos/namespaces.ts";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";

const CURL_TIMED_OUT = 28;

requires(...NETWORK_LAB, debianPackage("curl")).test(
  "test hosts have names, firewalls, delays and bandwidth limits, and no default route",
  async () => {
    await using lab = await NetworkLab.open(1);
    const hostname = lab.hostOf(lab.outside);
    await using server = Deno.serve(
      { hostname, port: 0, onListen() {} },
      () => new Response(new Uint8Array(150_000)),
    );
    lab.setNames([[hostname, "web"]]);
    const run = async (line: string) => {
      const [command, ...args] = [...lab.prefixOf(1), ...line.split(" ")];
      const { code, stdout } = await new Deno.Command(command!, { args }).output();
      return { code, text: new TextDecoder().decode(stdout) };
    };
    const download = (flags: string) => run(`curl --noproxy * -o /dev/null ${flags} web:${server.addr.port}`);
    const secondsOf = async (phase: string) => {
      const { code, text } = await download(`-m 60 -w %{time_${phase}}`);
      assert.equal(code, 0);
      return Number(text);
    };

    assert.deepEqual(await run("ip route show default"), { code: 0, text: "" });
    await lab.shape(1, { delayMs: 100 });
    assert.ok(await secondsOf("connect") >= 0.2);
    await lab.shape(1, { bitsPerSecond: 1_000_000 });
    assert.ok(await secondsOf("total") >= 1);
    for (const block of [() => lab.firewall(1, "meta l4proto tcp drop"), () => lab.cut(lab.outside, 1)]) {
      await lab.healAll();
      await secondsOf("total");
      await block();
      assert.equal((await download("-m 0.5")).code, CURL_TIMED_OUT);
    }
  },
);
