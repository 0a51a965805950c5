import assert from "node:assert/strict";
import type { DatagramSocket, StallSeries } from "../../../../../src/common/platform/network/datagrams.ts";
import { withLocalRoutes } from "../../../../../src/common/platform/network/local_routes.ts";
import type { Platform } from "../../../../../src/common/platform/platform.ts";

Deno.test("datagrams queued for sending during an event-loop stall go to the peer's local address instead of its advertised address", async () => {
  const advertised = { host: "broker.invalid", port: 1 };
  const local = { host: "127.0.0.1", port: 2 };
  const prepared: StallSeries[] = [];
  const direct: DatagramSocket = {
    address: local,
    send() {},
    close() {},
    sendInStalls: (series) => void prepared.push(...series),
  };
  const platform = { datagrams: { open: () => Promise.resolve(direct) } } as unknown as Platform;
  const socket = await withLocalRoutes(platform, () => [{ advertised, local }]).datagrams!.open(
    local,
    () => {},
  );
  socket.sendInStalls?.([{ to: advertised, datagrams: [] }], () => {});
  assert.deepEqual(prepared, [{ to: local, datagrams: [] }]);
});
