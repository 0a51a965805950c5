/** Connects a broker to the others: one connection to each, opened when it is first needed. */

import type { ClientConnectionOptions } from "../../client/connection/connection.ts";
import { NodeLink } from "../../client/connection/node_link.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { isSameAddress } from "../../common/platform/network/address.ts";
import { type Address, NetworkError } from "../../common/platform/network/network.ts";
import type { Clock } from "../../common/platform/platform.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";

export interface PeersParts {
  readonly connection: ClientConnectionOptions;
  /** The inter-broker address of a broker; null while it is unknown. */
  readonly address: (id: NodeId) => Address | null;
  /** Returns the epoch of a broker's registration. The epoch changes each time that broker restarts. */
  readonly epoch: (id: NodeId) => number;
  /** Whether a broker is registered and not fenced. */
  readonly isAlive: (id: NodeId) => boolean;
  readonly clock: Clock;
  /** Returns the time after which brokers close an idle connection (`connections.max.idle.ms`); 0 or less for never. */
  readonly maxIdleMs: () => number;
}

interface Peer {
  readonly link: NodeLink;
  readonly epoch: number;
  /** When the last request was sent, on the monotonic clock. */
  usedMs: number;
}

export class Peers {
  readonly #parts: PeersParts;
  readonly #peers = new Map<NodeId, Peer>();
  #closed = false;

  constructor(parts: PeersParts) {
    this.#parts = parts;
  }

  /**
   * Sends a request to a broker and resolves with its response. Rejects with `NetworkError` when no response arrives.
   */
  async send<A extends Api>(
    id: NodeId,
    api: A,
    request: Encodable<A["request"]>,
  ): Promise<Decoded<A["response"]>> {
    const link = this.#linkTo(id);
    try {
      return await (link.connection ?? await link.opening).send(api, request);
    } catch (error) {
      if (error instanceof NetworkError) this.#drop(id, link);
      throw error;
    }
  }

  /**
   * Closes the connections to brokers that were fenced, have restarted or have changed their address. Requests on
   * such a connection would get no response. The connection may still look open, because a machine that is frozen or
   * loses power does not close its connections.
   */
  onBrokers(ids: Iterable<NodeId>): void {
    const { address: addressOf, epoch: epochOf, isAlive } = this.#parts;
    for (const id of ids) {
      const peer = this.#peers.get(id);
      if (peer === undefined) continue;
      const { link, epoch } = peer;
      const address = addressOf(id);
      const isThere = address !== null && isSameAddress(address, link.address) && epochOf(id) === epoch;
      if (!isThere || !isAlive(id)) this.#drop(id, link);
    }
  }

  /** See {@link NodeLink.retireIfSilent}. */
  replaceIfSilent(id: NodeId, sinceMs: number, graceMs: number): void {
    if (this.#peers.get(id)?.link.retireIfSilent(sinceMs, graceMs)) this.#peers.delete(id);
  }

  close(): void {
    this.#closed = true;
    for (const [id, { link }] of this.#peers) this.#drop(id, link);
  }

  #linkTo(id: NodeId): NodeLink {
    if (this.#closed) throw new NetworkError("closed", "the broker is stopping");
    const known = this.#peers.get(id);
    const nowMs = this.#parts.clock.monotonicMs();
    if (known !== undefined && this.#isUsable(known, nowMs)) {
      known.usedMs = nowMs;
      return known.link;
    }
    known?.link.connection?.retire(new NetworkError("closed", "the connection was idle"));
    this.#peers.delete(id);
    const address = this.#parts.address(id);
    if (address === null) throw new NetworkError("unresolved", `unknown broker ${id}`);
    const { connection, epoch } = this.#parts;
    const link = new NodeLink(address, connection);
    this.#peers.set(id, { link, epoch: epoch(id), usedMs: nowMs });
    return link;
  }

  /**
   * A link is replaced after half of the idle timeout. A later request could be on its way just when the other side
   * closes the connection, and not every request may be sent twice.
   */
  #isUsable({ link: { connection }, usedMs }: Peer, nowMs: number): boolean {
    const maxIdleMs = this.#parts.maxIdleMs();
    return connection === null || !connection.closed && (maxIdleMs <= 0 || nowMs - usedMs < maxIdleMs / 2);
  }

  #drop(id: NodeId, link: NodeLink): void {
    if (this.#peers.get(id)?.link === link) this.#peers.delete(id);
    link.close();
  }
}
