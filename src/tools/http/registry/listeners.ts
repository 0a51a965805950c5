/** Extra listeners that serve only the schema registry, so that it can use the port that clients expect. */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { parseAddress } from "../../../common/platform/network/address.ts";
import type { HttpHandler } from "../../../common/platform/http.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import type { HttpResponse } from "../../../common/platform/http_messages.ts";
import { pathOf } from "../origin/url.ts";
import { isRegistryPath } from "./paths.ts";

const NAME = "schema.registry.listeners";

/** The address of a listener for the schema registry. */
export interface RegistryListener {
  readonly address: Address;
  readonly isSecure: boolean;
}

/** Parses `schema.registry.listeners`. Throws `UsageError` for an invalid entry. */
export function registryListeners(config: BrokerConfig): RegistryListener[] {
  return config.get(NAME).map((text) => {
    const match = /^(https?):\/\/([^/]+)\/?$/i.exec(text);
    if (match === null) {
      throw new UsageError(
        `${NAME}: invalid listener "${text}"; expected http://HOST:PORT or https://HOST:PORT`,
      );
    }
    const address = parseAddress(match[2]!, NAME);
    const isSecure = match[1]!.toLowerCase() === "https";
    if (isSecure && !config.get("http.tls")) {
      throw new UsageError(
        `${NAME}: the HTTPS listener "${text}" requires TLS; set http.tls=true. The listener then uses ` +
          "the key and certificate of the HTTP server",
      );
    }
    return { address, isSecure };
  });
}

/** Restricts a handler to the paths of the schema registry. */
export function registryOnly(handler: HttpHandler): HttpHandler {
  return (request, info) => {
    const path = pathOf(request.url);
    if (isRegistryPath(path)) return handler(request, info);
    // Clients and health checks request this path to see whether the registry is up.
    if (path === "/") return registryResponse(200, {});
    return registryResponse(404, { error_code: 404, message: "HTTP 404 Not Found" });
  };
}

function registryResponse(status: number, body: object): HttpResponse {
  const headers = { "content-type": "application/vnd.schemaregistry.v1+json" };
  return new Response(JSON.stringify(body), { status, headers });
}
