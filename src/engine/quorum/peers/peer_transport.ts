/**
 * Sends requests to other controllers, with two connections to each. One connection is for Fetch, which waits at the
 * leader for new records. Other requests (votes, new leaders, voter changes) use the second, so that they do not wait
 * behind a Fetch. Only a peer's first endpoint is used, and nothing is retried here.
 */

import type { ClientConnectionOptions } from "../../../client/connection/connection.ts";
import { Connections } from "../../../client/connection/connections.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { DETECTION } from "../../../common/core/failure_detection.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import type { Endpoint } from "../../raft/types.ts";
import type { QuorumTransport } from "../options.ts";
import { TransferSize } from "../../../client/connection/transfer_size.ts";

/** The errors with which a running controller refuses every request of this node, and their explanations. */
const REFUSALS: Readonly<Record<number, string>> = {
  [ErrorCode.INCONSISTENT_CLUSTER_ID]: "it belongs to another cluster (INCONSISTENT_CLUSTER_ID)",
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED]:
    "it denies this node CLUSTER_ACTION (CLUSTER_AUTHORIZATION_FAILED)",
};

export class PeerTransport implements QuorumTransport {
  readonly #connections: Connections;
  /**
   * The error of the last request to each address. An address that responded has no entry, unless it refuses this
   * node.
   */
  readonly #lastErrors = new Map<string, string>();
  /** Raft ignores a response that comes after its timeout, so the responses on a slow link must be small. */
  readonly fetchSize: TransferSize;
  readonly #clock: ClientConnectionOptions["clock"];
  #isClosed = false;

  constructor(options: ClientConnectionOptions) {
    this.#clock = options.clock;
    this.fetchSize = new TransferSize({
      firstBytes: 65_536,
      minBytes: 16_384,
      targetMs: options.requestTimeoutMs / 2,
    });
    const handshakeTimeoutMs = DETECTION.handshakeFactor * options.requestTimeoutMs;
    this.#connections = new Connections({ ...options, handshakeTimeoutMs });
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
      const { receivedBytes } = connection;
      const startMs = this.#clock.monotonicMs();
      const response = await connection.send(api, request, { timeoutMs });
      this.fetchSize.onResponse(
        connection.receivedBytes - receivedBytes,
        this.#clock.monotonicMs() - startMs,
      );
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

  /** Whether a controller has denied the last request of this node for lack of a permission. */
  get isDenied(): boolean {
    return [...this.#lastErrors.values()].includes(REFUSALS[ErrorCode.CLUSTER_AUTHORIZATION_FAILED]!);
  }

  /** Whether the last request to these endpoints has failed. */
  hasFailed([endpoint]: readonly Endpoint[]): boolean {
    return endpoint !== undefined && this.#lastErrors.has(`${endpoint.host}:${endpoint.port}`);
  }

  #note(address: string, response: unknown): void {
    const { errorCode = ErrorCode.NONE } = response as { readonly errorCode?: number };
    const refusal = REFUSALS[errorCode];
    if (refusal === undefined) this.#lastErrors.delete(address);
    else this.#lastErrors.set(address, refusal);
  }

  /** Closes all connections; pending requests reject. */
  close(): void {
    this.#isClosed = true;
    this.#connections.closeAll();
  }
}
