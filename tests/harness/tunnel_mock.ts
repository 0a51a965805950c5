/** An HTTP proxy on this machine, whose tunnels (CONNECT) all lead to one server on this machine. */

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

export async function mockTunnel(target: URL) {
  const seen = { tunnels: 0 };
  const sockets: Socket[] = [];
  const server = createServer((client) => {
    sockets.push(client.on("error", () => client.destroy()));
    client.once("data", (head) => {
      if (!String(head).startsWith(`CONNECT ${target.host} `)) {
        return void client.end("HTTP/1.1 403 Forbidden\r\n\r\n");
      }
      seen.tunnels++;
      const upstream = connect(Number(target.port), "127.0.0.1").on("error", () => client.destroy());
      sockets.push(upstream);
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(upstream).pipe(client);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    seen,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), "close");
    },
  };
}
