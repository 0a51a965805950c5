// What every network does is in tests/conformance; this is what only the one in memory does.

import assert from "node:assert/strict";
import { composeNetworks, MEMORY_HOST } from "../../../../../src/common/platform/network/compose_networks.ts";
import { MemoryNetwork } from "../../../../../src/common/platform/network/memory_network.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";

const anyPort = { host: MEMORY_HOST, port: 0 };

Deno.test("a listener that accepts nothing refuses connections once its backlog is full", async () => {
  const network = new MemoryNetwork();
  const listener = network.listen(anyPort);
  let accepted = 0;
  await assert.rejects(
    async () => {
      for (; accepted < 10_000; accepted++) await network.connect(listener.address);
    },
    (error) =>
      error instanceof NetworkError && error.code === "refused" &&
      /are waiting to be accepted/.test(error.message),
  );
  assert.equal(accepted, 511);
  assert.notEqual(await listener.accept(), null);
  await network.connect(listener.address);
});

Deno.test("closing a listener closes its connections that were not yet accepted", async () => {
  const network = new MemoryNetwork();
  const listener = network.listen(anyPort);
  const client = await network.connect(listener.address);
  listener.close();
  assert.equal(await client.read(new Uint8Array(1)), 0);
  await assert.rejects(client.write(new Uint8Array(1)), { code: "reset" });
});

Deno.test("in-memory listeners get distinct ports, a port in use fails with address-in-use, and a closed port can be reused", () => {
  const network = new MemoryNetwork();
  const ports = new Set<number>();
  for (let round = 0; round < 100; round++) ports.add(network.listen(anyPort).address.port);
  assert.equal(ports.size, 100);
  const fixed = network.listen({ host: MEMORY_HOST, port: 9093 });
  assert.throws(() => network.listen({ host: MEMORY_HOST, port: 9093 }), { code: "address-in-use" });
  fixed.close();
  network.listen({ host: MEMORY_HOST, port: 9093 }).close();
});

Deno.test("closing an in-memory listener a second time does not affect a new listener on the same port", async () => {
  const network = new MemoryNetwork();
  const address = { host: MEMORY_HOST, port: 9093 };
  const first = network.listen(address);
  first.close();
  const second = network.listen(address);
  first.close();
  const [accepted] = await Promise.all([second.accept(), network.connect(address)]);
  assert.notEqual(accepted, null);
});

Deno.test("a composed network routes in-memory host names to memory, and all others to the real network", async () => {
  const [inside, outside] = [new MemoryNetwork(), new MemoryNetwork()];
  const network = composeNetworks({ [MEMORY_HOST]: inside }, outside);
  const [here, there] = [network.listen(anyPort), network.listen({ host: "127.0.0.1", port: 9092 })];
  await network.connect(here.address);
  await inside.connect(here.address);
  await network.connect(there.address);
  await outside.connect(there.address);
  await assert.rejects(outside.connect(here.address), { code: "refused" });
  // A name that every object has is a host like any other.
  await assert.rejects(network.connect({ host: "toString", port: 1 }), { code: "refused" });
});
