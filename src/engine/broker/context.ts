/**
 * All parts of a broker, for its handlers and plugins. Every other file declares the few parts that it uses, so that it
 * can be read and tested without the rest.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Timeouts } from "../../common/core/work/timeouts.ts";
import type { NodeFinding } from "../../common/metrics/samples.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { NodeUser } from "../../common/protocol/own/list_connections.ts";
import type { RegisteredSchemas } from "../../common/schemas/registered.ts";
import type { Access } from "../server/access/access.ts";
import type { AuditLog } from "../server/access/audit_log.ts";
import type { ServerConnection } from "../server/connection/connection.ts";
import type { ApiCatalog } from "../server/declaration.ts";
import type { ClientQuotas } from "../server/limits/client_quotas.ts";
import type { AutoTopics } from "./auto_topics.ts";
import type { ControllerChannel } from "./controller_link/controller_channel.ts";
import type { DiskGuard } from "./disks/disk_guard.ts";
import type { LogMoves } from "./disks/log_moves.ts";
import type { FetchSessions } from "./fetch/session.ts";
import type { GroupCoordinator } from "./groups/group_coordinator.ts";
import type { MetadataCache } from "./metadata/metadata_cache.ts";
import type { TopicDescriptions } from "./metadata/topic_descriptions.ts";
import type { PartitionRates } from "./metrics/partition_rates.ts";
import type { Peers } from "./peers.ts";
import type { Plugins } from "./plugins.ts";
import type { SchemaChecks } from "./produce/schema_checks.ts";
import type { ProducerIds } from "./producer_ids.ts";
import type { CorruptReplicas } from "./repair/corrupt_replicas.ts";
import type { KeptTopics } from "./replica/kept_topics.ts";
import type { ReplicaManager } from "./replica/replica_manager.ts";
import type { Shares } from "./shares/shares.ts";
import type { Telemetry } from "./telemetry/telemetry.ts";
import type { TransactionCoordinator } from "./transactions/transaction_coordinator.ts";

export interface BrokerContext {
  readonly nodeId: NodeId;
  readonly platform: Platform;
  /** The timeouts of waiting requests. */
  readonly timeouts: Timeouts;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** The APIs of brokers, and those that they forward to the controller. */
  readonly apis: ApiCatalog;
  /** The permissions of clients. */
  readonly access: Access;
  readonly audit: AuditLog;
  readonly quotas: ClientQuotas;
  readonly metadata: MetadataCache;
  readonly descriptions: TopicDescriptions;
  readonly replicas: ReplicaManager;
  readonly corruptReplicas: CorruptReplicas;
  readonly logMoves: LogMoves;
  readonly rates: PartitionRates;
  /** The log directories with slow disks. */
  readonly slowDirectories: () => readonly string[];
  /** Returns what this node contributes to `sluice doctor`. */
  readonly nodeFindings: () => Promise<readonly NodeFinding[]>;
  readonly channel: ControllerChannel;
  readonly autoTopics: AutoTopics;
  readonly groups: GroupCoordinator;
  readonly shares: Shares;
  readonly telemetry: Telemetry;
  readonly plugins: Plugins;
  readonly keptTopics: KeptTopics;
  readonly diskGuard: DiskGuard;
  readonly producerIds: ProducerIds;
  readonly transactions: TransactionCoordinator;
  readonly schemas: () => Promise<RegisteredSchemas>;
  readonly schemaChecks: SchemaChecks;
  readonly fetchSessions: FetchSessions;
  /** Creates connections to the other brokers for a plugin. Call it only while the plugin is created. */
  readonly newPeers: (purpose: string) => Peers;
  /** The open connections of clients and of other brokers. */
  readonly connections: () => readonly ServerConnection[];
  /**
   * Returns true while this broker's session with the controller is certainly valid. The broker can then be sure that
   * it still leads its partitions.
   */
  readonly hasLease: () => boolean;
  /**
   * The advertised address that is configured for each listener. A listener without one advertises the address that the
   * client used to connect. So containers and forwarded ports work without configuration.
   */
  readonly advertised: ReadonlyMap<string, Address>;
  /**
   * Runs the checks on a broker config change that need access to this machine. Returns an error message, or null if
   * the change is valid.
   */
  readonly checkConfigs: (settings: ReadonlyMap<string, string>) => Promise<string | null>;
  /** The users that this broker authenticates as to other nodes. */
  readonly nodeUsers: () => readonly NodeUser[];
}
