/**
 * Serves plaintext HTTP on Deno with Deno.serve.
 *
 * Sluice also has its own HTTP server, which is used on Bun, on Node, and for TLS on Deno. Deno.serve is preferred here
 * because Sluice's server needs 1.8 times as much CPU on Deno for a small REST produce request.
 */

import type { Http, HttpHandler, HttpRequestInfo, HttpServer, HttpTls } from "../../http.ts";
import type { Address } from "../../network/network.ts";
import { ANY_IPV4 } from "../../network/address.ts";
import { onAllInterfaces, withAllInterfaces } from "../network/all_interfaces.ts";
import { refuseOverlap, withExclusivePorts } from "../network/exclusive_ports.ts";
import { denoNetwork } from "./deno_network.ts";
import { http1 } from "../http/http1_server.ts";
import { httpClient } from "../http/http_client.ts";
import { listenError, plainHost } from "../network/network_errors.ts";
import { systemTimers } from "../system_time.ts";
import { fetchResponseOf } from "../../http_messages.ts";

class DenoHttpServer implements HttpServer {
  readonly address: Address;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  constructor(server: Deno.HttpServer<Deno.NetAddr>, host = plainHost(server.addr.hostname)) {
    this.address = { host, port: server.addr.port };
    this.#server = server;
  }

  /** Closes nothing, because Deno does not expose its connections. */
  closeIdle(): boolean {
    return false;
  }

  /**
   * Stops the server, and waits at most `graceMs` for open requests. Open requests are not aborted, because Deno's
   * abort signal fails during shutdown.
   */
  stop(graceMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = systemTimers.after(graceMs, resolve);
      void this.#server.shutdown().then(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}

/** Request information that looks up the remote address lazily. */
class DenoRequestInfo implements HttpRequestInfo {
  readonly #info: Deno.ServeHandlerInfo<Deno.NetAddr>;

  constructor(info: Deno.ServeHandlerInfo<Deno.NetAddr>) {
    this.#info = info;
  }

  get remote(): Address {
    const { hostname, port } = this.#info.remoteAddr;
    return { host: plainHost(hostname), port };
  }
}

function listen(address: Address, handler: HttpHandler): Deno.HttpServer<Deno.NetAddr> {
  refuseOverlap(denoNetwork, address);
  try {
    return Deno.serve({
      hostname: address.host,
      port: address.port,
      onListen() {},
      onError: () => new Response(null, { status: 500 }),
    }, async (request, info) => fetchResponseOf(await handler(request, new DenoRequestInfo(info))));
  } catch (error) {
    throw listenError(address, error);
  }
}

/** The HTTP implementation for Deno. */
export const denoHttp: Http = {
  async serve(address: Address, handler: HttpHandler, tls?: HttpTls): Promise<HttpServer> {
    // Deno.serve supports neither client certificates nor reloading certificates, so TLS uses our own server.
    if (tls !== undefined) {
      return await http1(withAllInterfaces(withExclusivePorts(denoNetwork))).serve(address, handler, tls);
    }
    if (address.host !== "") return new DenoHttpServer(listen(address, handler));
    return new DenoHttpServer(onAllInterfaces((host) => listen({ ...address, host }, handler)), ANY_IPV4);
  },
  ...httpClient,
};
