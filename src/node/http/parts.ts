/** The parts of a running node that its HTTP server shows. */

import type { Broker } from "../../engine/broker/broker.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { Controller } from "../../engine/controller/controller.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { DemoControl } from "../../tools/http/demo.ts";
import type { CertificateSample, GossipSample, SchemaHelperSample } from "../../common/metrics/samples.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Process } from "../../common/platform/process.ts";
import type { HandlerTable } from "../../engine/server/handlers.ts";
import type { Server } from "../../engine/server/server.ts";

/** Memory and CPU time of the process; absent in a simulation. */
export type Usage = Pick<Process, "memory" | "cpu">;

export interface ShownBroker {
  readonly broker: Broker;
  readonly server: Server;
  /** The request handlers of the broker's listeners. */
  readonly apis: HandlerTable;
}

/** The view of a running node that its HTTP routes use. */
export interface ShownNode {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly roles: readonly string[];
  readonly addresses: ReadonlyMap<string, Address>;
  readonly config: BrokerConfig;
  readonly quorum: MetadataQuorum;
  /** Null on a node without the controller role. */
  readonly controller: Controller | null;
  /** The server that handles controller requests from other nodes and from this node's own broker. */
  readonly peerServer: Server;
  /** Null on a node without the broker role. */
  readonly serving: ShownBroker | null;
  readonly tls: { expiries(): readonly CertificateSample[] };
  /** For each identity provider, null if the node has its keys, and otherwise the reason. */
  readonly tokens?: { problems(): readonly (string | null)[] };
  /** The gossip statistics; null if gossip is disabled. */
  readonly gossip: { readonly sample: GossipSample } | null;
  readonly schemas: { readonly helpers: SchemaHelperSample };
  readonly usage: Usage | null;
  readonly demo: DemoControl | null;
}
