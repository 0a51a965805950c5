/**
 * Sends requests to other controllers, with two connections to each. One connection is for Fetch, which waits at the
 * leader for new records. Other requests (votes, new leaders, voter changes) use the second, so that they do not wait
 * behind a Fetch. Only a peer's first endpoint is used, and nothing is retried here.
 */

import type { ClientConnectionOptions } from "../../client/connection/connection.ts";
import { Connections } from "../../client/connection/connections.ts";
import { messageOf } from "../../core/errors.ts";
import { NetworkError } from "../../platform/network/network.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { fetch } from "../../protocol/messages/01_fetch.ts";
import type { Api, Decoded, Encodable } from "../../protocol/schema.ts";
import type { Endpoint } from "../../raft/types.ts";
import type { QuorumTransport } from "../options.ts";

export class PeerTransport implements QuorumTransport {
  readonly #connections: Connections;
  /**
   * The error of the last request to each address. An address that responded has no entry, unless it belongs to another
   * cluster.
   */
  readonly #lastErrors = new Map<string, string>();
  #isClosed = false;

  constructor(options: ClientConnectionOptions) {
    this.#connections = new Connections(options);
  }

  async send<A extends Api>(
    endpoints: readonly Endpoint[],
    api: A,
    request: Encodable<A["request"]>,
    timeoutMs: number,
  ): Promise<Decoded<A["response"]>> {
    const [endpoint] = endpoints;
    if (endpoint === undefined) {
      throw new NetworkError("unresolved", `cannot send ${api.name}: no address is known`);
    }
    if (this.#isClosed) throw new NetworkError("closed", `cannot send ${api.name}: this node is stopping`);
    const address = `${endpoint.host}:${endpoint.port}`;
    const channel = `${address}/${api.key === fetch.key ? "fetch" : "other"}`;
    try {
      const connection = await this.#connections.to({ host: endpoint.host, port: endpoint.port }, channel);
      const response = await connection.send(api, request, { timeoutMs });
      this.#note(address, response);
      return response;
    } catch (error) {
      this.#lastErrors.set(address, messageOf(error));
      throw error;
    }
  }

  /** The current connection problems, a sentence for each peer; empty when all peers responded. */
  get troubles(): readonly string[] {
    return [...this.#lastErrors].map(([address, reason]) => `${address}: ${reason}`);
  }

  /** Whether the last request to these endpoints has failed. */
  hasFailed([endpoint]: readonly Endpoint[]): boolean {
    return endpoint !== undefined && this.#lastErrors.has(`${endpoint.host}:${endpoint.port}`);
  }

  #note(address: string, response: unknown): void {
    const { errorCode } = response as { readonly errorCode?: number };
    if (errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID) {
      this.#lastErrors.set(address, "it belongs to another cluster (INCONSISTENT_CLUSTER_ID)");
    } else this.#lastErrors.delete(address);
  }

  /** Closes all connections; pending requests reject. */
  close(): void {
    this.#isClosed = true;
    this.#connections.closeAll();
  }
}
