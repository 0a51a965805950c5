/** Parses the address of the HTTP server, and starts listening on it. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { EventLog } from "../../common/core/event_log.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { WarningLimiterParts } from "../../common/core/warning_limiter.ts";
import type { Http, HttpHandler, HttpServer, HttpTls } from "../../common/platform/http.ts";
import { type Address, NetworkError } from "../../common/platform/network/network.ts";

/** Parses `http.listen`; null when the server is disabled. Throws `UsageError` for an invalid address. */
export function httpAddress(config: BrokerConfig): Address | null {
  const text = config.get("http.listen").trim();
  if (text === "" || text.toLowerCase() === "off") return null;
  const match = /^(\[[0-9A-Fa-f:.%a-z]+\]|[^:[\]/\s]*):(\d{1,5})$/.exec(text);
  const port = asksForFreePorts(config) ? 0 : Number(match?.[2]);
  if (match === null || port > 65535) {
    throw new UsageError(`http.listen: invalid address "${text}"; expected HOST:PORT or off`);
  }
  return { host: match[1]!.replace(/^\[|\]$/g, ""), port };
}

/**
 * Returns true if the HTTP server should use any free port. It does so if all Kafka listeners use port 0 and
 * `http.listen` is not set. This leaves port 8080 free, for example for a program that is tested against this broker.
 */
function asksForFreePorts(config: BrokerConfig): boolean {
  return !config.statics.has("http.listen") && config.get("listeners").every((one) => /:0$/.test(one));
}

/**
 * Starts the HTTP listener. If the user has not configured the address (`isChosen` is false) and the default port is in
 * use, falls back to any free port. This lets a second broker start on the same machine without any HTTP configuration.
 */
export async function listenHttp(
  http: Http,
  at: { readonly address: Address; readonly isChosen: boolean; readonly tls: HttpTls | undefined },
  handle: HttpHandler,
  logger: Logger,
): Promise<HttpServer> {
  const { address, isChosen, tls } = at;
  const handler = keepingEventSources(handle);
  try {
    return await http.serve(address, handler, tls);
  } catch (error) {
    if (isChosen || !(error instanceof NetworkError) || error.code !== "address-in-use") throw error;
    const server = await http.serve({ host: address.host, port: 0 }, handler, tls);
    logger.info("the HTTP port is in use; using another port", {
      taken: address.port,
      port: server.address.port,
      reason: error.message,
    });
    return server;
  }
}

/**
 * An `EventSource` gives up at any status but 200. One that reconnects while the node is starting or busy therefore gets
 * an empty stream in place of status 503, after which it reconnects again.
 */
function keepingEventSources(handle: HttpHandler): HttpHandler {
  const resume: HttpHandler = async (request, info) => {
    const response = await handle(request, info);
    if (response.status !== 503) return response;
    const headers = new Headers([...response.headers].filter(([name]) => name.startsWith("access-control-")));
    headers.set("content-type", "text/event-stream");
    headers.set("cache-control", "no-store");
    return new Response(": the server is unavailable; reconnect later\n\n", { headers });
  };
  return (request, info) => {
    const { headers } = request;
    const isResuming = headers.get("last-event-id") !== null && headers.get("accept") === "text/event-stream";
    return (isResuming ? resume : handle)(request, info);
  };
}

/** Logs the Kafka clients that connect to an HTTP port by mistake. */
export function logKafkaClients(server: HttpServer, parts: WarningLimiterParts): void {
  const events = new EventLog(parts, { linesPerSubject: 1 });
  server.onKafkaClient = ({ host }) =>
    events.info(
      "a Kafka client connected to the HTTP port",
      {
        host,
        port: server.address.port,
        reason: "bootstrap.servers needs the port of a Kafka listener, 9092 by default",
      },
      { subject: host },
    );
}
