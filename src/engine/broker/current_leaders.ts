/**
 * If a client sends a request to the wrong broker, the response names the current leader. This saves the client a
 * metadata request (KIP-951: Produce v10+, Fetch v16+).
 */

import type { NodeId, Uuid } from "../../common/core/ids.ts";
import { isAlive } from "../../common/metadata/image.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { RequestContext } from "../server/handlers.ts";
import { type AddressParts, brokerAddress } from "./broker_address.ts";

/** A leader and its epoch. */
export interface CurrentLeader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

/** The address of a leader. */
interface NodeEndpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

const NO_ENDPOINTS: readonly NodeEndpoint[] = [];

/** Collects the current partition leaders that one response reports to the client (KIP-951). */
export class CurrentLeaders {
  readonly #broker: AddressParts;
  readonly #context: RequestContext;
  /** The ids of the leaders named in this response. Created lazily, because most responses name no leader. */
  #told: Set<NodeId> | null = null;

  constructor(broker: AddressParts, context: RequestContext) {
    this.#broker = broker;
    this.#context = context;
  }

  /**
   * Returns the partition's current leader if `errorCode` is NOT_LEADER_OR_FOLLOWER or FENCED_LEADER_EPOCH. Otherwise
   * returns undefined.
   */
  of(
    place: { topic: string; topicId: Uuid | string; index: number },
    errorCode: number,
  ): CurrentLeader | undefined {
    if (errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER && errorCode !== ErrorCode.FENCED_LEADER_EPOCH) {
      return undefined;
    }
    const { metadata } = this.#broker;
    const topic = metadata.topic(place.topic) ?? metadata.topicById(place.topicId as Uuid);
    const partition = topic?.partitions[place.index];
    if (partition === undefined || partition.leader < 0) return undefined;
    (this.#told ??= new Set()).add(partition.leader);
    return { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
  }

  /** Returns the addresses of the leaders that this response names. */
  endpoints(): readonly NodeEndpoint[] {
    return this.#told === null ? NO_ENDPOINTS : this.#endpointsOf(this.#told);
  }

  #endpointsOf(ids: ReadonlySet<NodeId>): NodeEndpoint[] {
    const { image } = this.#broker.metadata;
    return [...ids].filter((id) => isAlive(image, id)).map((nodeId) => {
      const { host, port } = brokerAddress(this.#broker, nodeId, this.#context);
      return { nodeId, host, port, rack: image.brokers.get(nodeId)?.rack ?? null };
    });
  }
}
