/** The options and services of a node in the metadata quorum, as a voter or as an observer. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { Uuid } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { GossipKeys } from "../gossip/keys.ts";
import type { Network } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { Endpoint } from "../raft/types.ts";
import type { MetaProperties } from "./files/meta_properties.ts";

/** Sends requests to other controllers. */
export interface QuorumTransport {
  /** The largest response that the link carries in time; unlimited if absent. */
  readonly fetchSize?: { readonly bytes: number };
  /**
   * Sends one request to a controller that listens at one of `endpoints`. Requests to the same peer keep their order,
   * except that others may overtake a Fetch. Rejects with `NetworkError` when no response came within `timeoutMs`.
   */
  send<A extends Api>(
    endpoints: readonly Endpoint[],
    api: A,
    request: Encodable<A["request"]>,
    timeoutMs: number,
  ): Promise<Decoded<A["response"]>>;
}

export interface QuorumOptions {
  readonly platform: Pick<Platform, "clock" | "timers" | "random" | "disk">;
  readonly logger: Logger;
  /** This node's config: `controller.quorum.*`, `metadata.log.*` and the defaults for topics. */
  readonly config: BrokerConfig;
  /** The `meta.properties` of the directory that holds the metadata log. */
  readonly meta: MetaProperties;
  /** The log directory that contains `__cluster_metadata-0`: `metadata.log.dir`, or else the first of `log.dirs`. */
  readonly directory: string;
  /** Whether the node has the controller role. A node that is only a broker observes and never votes. */
  readonly canBeVoter: boolean;
  /**
   * True if the node is new. Such a node may join the cluster even if an earlier node with
   * the same id was removed.
   */
  readonly joins?: boolean;
  /** The endpoints of this node's controller, with their real ports; empty for an observer. */
  readonly endpoints: readonly Endpoint[];
  readonly transport: QuorumTransport;
  /** The network for probing a broker after its connection has closed, to check whether its process has exited. */
  readonly network?: Network;
  /**
   * The keys that sign gossip messages. If they are absent, this node neither sends keys to other nodes nor requests
   * keys from them.
   */
  readonly gossipKeys?: GossipKeys;
  /** Identifies this process in the registration of a controller; random by default. */
  readonly incarnationId?: Uuid;
  /** Called when the metadata log is unusable (disk failure): the node should stop. */
  readonly onFailure?: (error: unknown) => void;
}
