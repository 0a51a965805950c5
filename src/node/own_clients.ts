/**
 * Creates the Kafka clients that a node uses internally, for example for HTTP and the schema registry. They reach the
 * node's own broker in memory, and other brokers over the network. On a node without a broker, they bootstrap from the
 * brokers that are live when the client is created.
 */

import { Cluster, type ClusterOptions } from "../client/cluster.ts";
import { VERSION } from "../common/core/version.ts";
import { isAlive, type MetadataImage } from "../common/metadata/image.ts";
import { peerEndpoint } from "../common/metadata/machines.ts";
import { MEMORY_HOST } from "../common/platform/network/compose_networks.ts";
import type { Address } from "../common/platform/network/network.ts";
import { NODE } from "../common/security/principal.ts";
import type { HandlerTable } from "../engine/server/handlers.ts";
import type { Server } from "../engine/server/server.ts";
import { interBrokerListener } from "./login/peer_login.ts";
import type { NodeContext } from "./node_context.ts";

/** The in-process listener of the node's broker, which only these clients can reach. */
const LISTENER = "LOCAL";
const REQUEST_TIMEOUT_MS = 30_000;
const CONNECT_TIMEOUT_MS = 5_000;

export class OwnClients {
  readonly #context: NodeContext;
  #broker: { readonly server: Server; readonly apis: HandlerTable } | null = null;
  #address: Address | null = null;

  constructor(context: NodeContext) {
    this.#context = context;
  }

  /** Makes this node's broker the bootstrap server of these clients. `apis` are its request handlers. */
  useBroker(server: Server, apis: HandlerTable): void {
    this.#broker = { server, apis };
  }

  /** A new client, which its caller closes. */
  open(clientId: string): Cluster {
    return new Cluster(this.options(clientId));
  }

  /** The options of a client with the permissions of this node. */
  options(clientId: string): ClusterOptions {
    const { platform: { clock, timers, random }, logger, towards, logins, nodeSecret } = this.#context;
    return {
      network: towards.brokers,
      clock,
      timers,
      random,
      logger,
      bootstrap: this.#bootstrap(),
      clientId,
      softwareVersion: VERSION,
      nodeSecret,
      login: logins.brokers,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      pausedMs: () => this.#context.pausedMs(),
    };
  }

  #bootstrap(): readonly Address[] {
    if (this.#broker === null) {
      return aliveBrokers(this.#context.image(), interBrokerListener(this.#context.config));
    }
    if (this.#address === null) {
      const { server, apis } = this.#broker;
      this.#address = server.bind(LISTENER, { host: MEMORY_HOST, port: 0 });
      server.serve(LISTENER, apis, { unlimited: true, principal: NODE });
    }
    return [this.#address];
  }
}

function aliveBrokers(image: MetadataImage, listener: string): Address[] {
  return [...image.brokers.values()].filter(({ id }) => isAlive(image, id)).flatMap(({ endpoints }) => {
    const endpoint = peerEndpoint({ endpoints }, listener);
    return endpoint === undefined ? [] : [{ host: endpoint.host, port: endpoint.port }];
  });
}
