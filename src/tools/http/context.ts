/**
 * The dependencies of the HTTP server. A node or the command `sluice dashboard` provides them, so the HTTP code imports
 * no broker or controller code.
 */

import type { Cluster, ClusterOptions } from "../../client/cluster.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { WorkMeter } from "../../common/core/work/meter.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import type { Clock, Random, Timers } from "../../common/platform/platform.ts";
import type { Sampler } from "./dashboard/sampling/sampler.ts";
import type { Past } from "./dashboard/snapshot.ts";
import type { Registry } from "../registry/registry.ts";
import type { SchemaFinder } from "../registry/schema_finder.ts";
import type { DemoControl } from "./demo.ts";
import type { HealthSource } from "./health/source.ts";
import type { HttpLoad } from "./load.ts";
import type { MetricsSource } from "../../common/metrics/samples.ts";
import type { Client } from "../../common/security/acl/authorizer.ts";

/** The identity of this node. */
export interface NodeFacts {
  readonly id: number;
  readonly clusterId: string;
  readonly version: string;
  readonly roles: readonly ("broker" | "controller")[];
  /** The time at which the process began to serve, in Unix milliseconds. */
  readonly startedMs: number;
}

interface CommonContext {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /**
   * Returns the Kafka client that samples the cluster for metrics and the dashboard. On a node it has all permissions,
   * so REST routes do not get it. Callers must not close the client.
   */
  cluster(): Cluster;
  /** Returns the options of a Kafka client whose requests are authorized as those of an HTTP client. */
  clientOptions(client: Client): ClusterOptions;
  /** Returns the account to which the work for an HTTP client is charged. Only a node has quotas. */
  meterOf?(client: Client): WorkMeter;
  /** The account of the user whose request is being served. Only the context of a REST route has it. */
  readonly meter?: WorkMeter | undefined;
  /** Aborts when the server starts to stop; streaming responses end then. */
  readonly stopping: AbortSignal;
  /** Lets a listener of `stopping` finish `work` while the brokers are still reachable. The work must be bounded. */
  delayStop(work: Promise<void>): void;
  readonly load: HttpLoad;
  /** Returns the recorded metrics history for the dashboard's charts; empty when the node has just started. */
  past(): Past;
  /** Returns the sampler that the dashboard's pages and their history share. It has the permissions of `cluster`. */
  sampler(): Sampler;
}

/** The context of `sluice dashboard`, for one cluster and one set of credentials. */
export interface RemoteContext extends CommonContext {
  readonly schemas: SchemaFinder;
}

/**
 * The context of the REST API and the dashboard. Both run either inside a node or in the `sluice dashboard` command.
 */
export type ConsoleContext = HttpContext | RemoteContext;

/** The context of the REST routes, without the parts that bypass the permissions of their user. */
export type RouteContext =
  | Omit<RemoteContext, "cluster" | "past" | "sampler">
  | Omit<HttpContext, "cluster" | "past" | "sampler" | "image" | "metrics" | "health">;

/** The context of a node. */
export interface HttpContext extends CommonContext {
  readonly node: NodeFacts;
  /** The newest committed metadata that this node has applied. */
  image(): MetadataImage;
  /** Whether any ACL applies only to some hosts. */
  hasHostAcls(): boolean;
  /** The schema registry of this node, opened on first use. */
  registry(): Promise<Registry>;
  readonly metrics: MetricsSource;
  readonly health: HealthSource;
  /** Returns the longest event loop delay since the previous call, in milliseconds. */
  takeMaxLoopDelayMs(): number;
  /** Controls the failure injection of `sluice demo`; null on every real node. */
  readonly demo: DemoControl | null;
}
