/**
 * Converts Raft requests to Kafka protocol messages and sends them to other controllers. It chooses each peer's
 * address: after a network error or a response from the wrong node, the next request switches between the configured
 * address and the address in the metadata log.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { type Address, NetworkError } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { EffectOf } from "../../raft/effects.ts";
import type { Endpoint } from "../../raft/types.ts";
import type { QuorumOptions } from "../options.ts";
import { bootstrapEndpoint, controllerListener, quorumVoters } from "../raft_config.ts";
import { askPeer, type PeerResponse } from "./wire.ts";

/**
 * The first id for controllers that are discovered at run time. Further ids count down from here, so that they do not
 * collide with configured ids.
 */
const FIRST_DISCOVERED_ID = -1_000_000;

export class PeerRequests {
  readonly #options: QuorumOptions;
  /** The addresses of controllers according to `controller.quorum.voters`. */
  readonly #configured: ReadonlyMap<NodeId, readonly Endpoint[]>;
  /**
   * Controllers that were unreachable at their configured address; the addresses from the metadata log are used
   * instead.
   */
  readonly #usesLogAddress = new Set<NodeId>();
  /** The endpoints of the controllers that were discovered at run time, by their temporary ids. */
  readonly #discovered = new Map<NodeId, Endpoint>();

  constructor(options: QuorumOptions) {
    this.#options = options;
    this.#configured = new Map(quorumVoters(options.config).map(({ id, endpoints }) => [id, endpoints]));
  }

  /**
   * Replaces the list of controllers that were discovered at run time. Returns the temporary ids by which raft
   * addresses them.
   */
  take(controllers: readonly Address[]): readonly NodeId[] {
    const name = controllerListener(this.#options.config);
    this.#discovered.clear();
    controllers.forEach(({ host, port }, index) =>
      this.#discovered.set(FIRST_DISCOVERED_ID - index as NodeId, { name, host, port })
    );
    return [...this.#discovered.keys()];
  }

  /**
   * Sends a raft request to a peer. Resolves with the response, or with null if the response is invalid. Rejects with
   * `NetworkError`.
   */
  async ask({ to, endpoints, request, timeoutMs }: EffectOf<"send">): Promise<PeerResponse | null> {
    const { config, meta, transport, gossipKeys } = this.#options;
    const targets = this.#targets(to, endpoints);
    if (targets.length === 0) {
      throw new NetworkError("unresolved", `cannot reach node ${to}: its address is unknown`);
    }
    try {
      const reply = await askPeer(request, (api, body) => transport.send(targets, api, body, timeoutMs), {
        clusterId: meta.clusterId,
        listenerName: controllerListener(config),
        ...fetchSizes(config, transport.fetchSize?.bytes),
        gossipKeys,
      });
      if (reply !== null && WRONG_NODE_ERRORS.includes(reply.response.errorCode)) {
        this.#toggleAddressSource(to);
      }
      return reply;
    } catch (error) {
      if (error instanceof NetworkError) this.#toggleAddressSource(to);
      throw error;
    }
  }

  /**
   * Returns the endpoints of a peer. Prefers the configured addresses, because the addresses in the metadata log may be
   * outdated.
   *
   * For example, suppose that all controllers get new addresses at once. With the old addresses from the log they could
   * not elect a leader, and without a leader they could not update the log.
   */
  #targets(to: NodeId, endpoints: readonly Endpoint[]): readonly Endpoint[] {
    const bootstrap = this.#discovered.get(to) ??
      (to < 0 ? bootstrapEndpoint(this.#options.config, to) : undefined);
    if (bootstrap !== undefined) return [bootstrap];
    const listed = this.#configured.get(to);
    return listed === undefined || (this.#usesLogAddress.has(to) && endpoints.length > 0)
      ? endpoints
      : listed;
  }

  #toggleAddressSource(to: NodeId): void {
    if (!this.#usesLogAddress.delete(to)) this.#usesLogAddress.add(to);
  }
}

/** The errors that a node returns for a request meant for another node. */
const WRONG_NODE_ERRORS: readonly number[] = [ErrorCode.INVALID_VOTER_KEY, ErrorCode.INCONSISTENT_CLUSTER_ID];

/** Returns the maximum response sizes, in bytes, for fetches of the metadata log and of snapshots. */
export function fetchSizes(config: BrokerConfig, limitBytes = Infinity) {
  return {
    fetchMaxBytes: Math.min(limitBytes, config.get("controller.quorum.fetch.max.bytes")),
    snapshotMaxBytes: Math.min(limitBytes, config.get("controller.quorum.fetch.snapshot.max.bytes")),
  };
}
