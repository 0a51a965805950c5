/** A file goes to a reader on the same machine without the pacing that the system's congestion control may have. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { bun } from "../../../../conformance/surroundings.ts";

const adapters = fileURLToPath(new URL("../../../../../src/common/platform/adapters/", import.meta.url));

/** Sends a file over a connection to itself and prints the congestion controls of all TCP sockets of the process. */
const script = `
  import { readdirSync } from "node:fs";
  import { loadLibc } from "${adapters}libc.ts";
  import { currentPlatform } from "${adapters}current.ts";
  const { network, disk } = await currentPlatform();
  const listener = network.listen({ host: "127.0.0.1", port: 0 });
  const [client, server] = await Promise.all([network.connect(listener.address), listener.accept()]);
  const file = disk.open(process.execPath, { readOnly: true });
  const nothing = new Uint8Array(0);
  await server.writeFile(nothing, { file, position: 0, byteLength: 1000, isIntact: () => true }, nothing);
  const libc = loadLibc({ getsockopt: { args: ["i32", "i32", "i32", "ptr", "ptr"], returns: "i32" } });
  const names = readdirSync("/proc/self/fd").map((descriptor) => {
    const name = new Uint8Array(16);
    const failed = libc.getsockopt(Number(descriptor), 6, 13, name, new Uint32Array([name.length]));
    return failed ? "" : new TextDecoder().decode(name).replace(/\\0.*/, "");
  });
  console.log(names.join(" "));
  process.exit(0);
`;

Deno.test({
  name:
    "on Linux, a socket that sends a file to a local client uses reno congestion control, which does not pace",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const [command, ...before] = bun.command;
    const { stdout, stderr } = await new Deno.Command(command, { args: [...before, "-e", script] }).output();
    const names = new TextDecoder().decode(stdout).trim().split(/\s+/);
    assert.ok(names.includes("reno"), `${names} ${new TextDecoder().decode(stderr)}`);
  },
});
