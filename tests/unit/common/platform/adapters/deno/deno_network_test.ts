/** Load balancers check a port by connecting and resetting. A failed accept would pause the server's listener. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { denoNetwork } from "../../../../../../src/common/platform/adapters/deno/deno_network.ts";

Deno.test("connections that are reset before they are accepted do not make accept fail", async () => {
  using stack = new DisposableStack();
  const listener = denoNetwork.listen({ host: "127.0.0.1", port: 0 });
  stack.defer(() => listener.close());
  for (let count = 0; count < 5; count++) {
    const socket = connect(listener.address);
    await once(socket, "connect");
    await once(socket.resetAndDestroy(), "close");
  }
  const client = await denoNetwork.connect(listener.address);
  stack.defer(() => client.close());
  await assert.doesNotReject(async () => {
    for (let port = 0; port !== client.local.port;) {
      const accepted = (await listener.accept())!;
      port = accepted.remote.port;
      accepted.close();
    }
  });
});
