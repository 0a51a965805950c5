/** The differences of macOS and Docker Desktop that can be tested on other systems. */

import assert from "node:assert/strict";
import { statfsSync } from "node:fs";
import { diskSpace } from "../../../../src/common/platform/adapters/disk/fs_disk.ts";
import { withExclusivePorts } from "../../../../src/common/platform/adapters/network/exclusive_ports.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import type { Network } from "../../../../src/common/platform/network/network.ts";
import { linuxTest } from "../../../harness/systems.ts";

/** A network on which only identical addresses conflict. */
function macosNetwork(): Network {
  const hosts = new Map(
    ["0.0.0.0", "::", "::1", "127.0.0.1", "192.0.2.1"].map((host) => [host, new MemoryNetwork()]),
  );
  return {
    listen: (address) => hosts.get(address.host)!.listen(address),
    connect: (address) => hosts.get(address.host)!.connect(address),
  };
}

Deno.test("on macOS, a listener is refused while another one has an overlapping address", () => {
  for (
    const [theirs, ours] of [["0.0.0.0", "127.0.0.1"], ["::", "127.0.0.1"], ["127.0.0.1", "0.0.0.0"]] as const
  ) {
    const network = macosNetwork();
    const other = network.listen({ host: theirs, port: 9092 });
    const listen = () => withExclusivePorts(network, "darwin").listen({ host: ours, port: 9092 });
    assert.throws(listen, {
      code: "address-in-use",
      message: `listen on ${ours}:9092: the address is in use`,
    });
    other.close();
    assert.equal(listen().address.host, ours);
  }
});

Deno.test("on macOS, two specific addresses can have the same port", () => {
  const network = withExclusivePorts(macosNetwork(), "darwin");
  for (const host of ["127.0.0.1", "192.0.2.1"]) {
    assert.equal(network.listen({ host, port: 9092 }).address.port, 9092);
  }
});

Deno.test("disk space is counted in blocks, whatever the preferred transfer size", () => {
  const space = diskSpace(".", { bsize: 2 ** 20, frsize: 4096, blocks: 10, bavail: 1 });
  assert.deepEqual(space, { totalBytes: 40_960, freeBytes: 4096 });
});

linuxTest("disk space is right on a runtime that reports only the preferred transfer size", () => {
  const counts = statfsSync(".");
  const { blocks, bavail } = counts;
  for (const sizes of [{ bsize: 2 ** 20 }, { bsize: 2 ** 20, frsize: 2 ** 20 }]) {
    assert.deepEqual(diskSpace(".", { ...sizes, blocks, bavail }), diskSpace(".", counts));
  }
});
