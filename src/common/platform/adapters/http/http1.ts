/** HTTP/1.1 over a network. The server is loaded at its first use, because commands and clients need only requests. */

import type { Http } from "../../http.ts";
import type { Network } from "../../network/network.ts";
import { httpClient } from "./http_client.ts";

export function http1(network: Network): Http {
  return {
    async serve(address, handler, tls) {
      const { Http1Server } = await import("./http1_server.ts");
      const listener = network.listen(address, tls === undefined ? {} : { tls: () => tls.side() });
      return new Http1Server(listener, handler, tls === undefined ? "http" : "https");
    },
    ...httpClient,
  };
}
