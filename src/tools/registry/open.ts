/** Creates the schema registry. The registry accesses its schemas topic through Kafka clients. */

import type { Cluster } from "../../client/cluster.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import type { Logger } from "../../common/core/logger.ts";
import { perSecond, WarningLimiter } from "../../common/core/warning_limiter.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { Sandbox } from "./sandbox/sandbox.ts";
import { Registry } from "./registry.ts";
import { SchemasTopic } from "./topic.ts";

export interface RegistryPlace {
  /** Creates a Kafka client, which the caller of `openRegistry` must close; the registry does not. */
  readonly newClient: () => Cluster;
  readonly platform: Pick<Platform, "clock" | "timers" | "random" | "startHelper">;
  readonly logger: Logger;
  readonly config: BrokerConfig;
  /** Returns the maximum possible replication factor of the schemas topic. */
  readonly replicaPlaces: () => number;
  /** Returns the name of a mirror that copies schemas into this registry, or null. */
  readonly mirror?: () => string | null;
}

/** Creates the registry. It connects to the cluster and reads its topic only on the first request. */
export function openRegistry(
  { newClient, platform, logger, config, replicaPlaces, mirror }: RegistryPlace,
): Registry {
  // Uses separate clients for reads and writes. A write waits for replicas, and on a shared connection it would delay
  // the reads.
  const reading = lazily(newClient);
  const writing = lazily(newClient);
  const topic = new SchemasTopic({
    loop: platform,
    logger,
    reading,
    writing,
    replicationFactor: () =>
      Math.min(config.get("schema.registry.topic.replication.factor"), replicaPlaces()),
  });
  const limitLog = new WarningLimiter({ clock: platform.clock, logger }, perSecond(1));
  return new Registry({
    topic,
    mirror,
    loop: platform,
    random: platform.random,
    logger,
    sandbox: new Sandbox({
      platform,
      limits: {
        maxMs: config.get("schema.job.max.ms"),
        maxMemoryBytes: config.get("schema.job.max.memory.bytes"),
      },
      onLimit: (job, reason) =>
        limitLog.warn("stopped processing a schema, because it exceeded the time or memory limit", {
          job,
          reason,
        }),
      onUnsandboxed: () =>
        logger.warn(
          "schemas are processed without time and memory limits, because this process may not start " +
            "child processes",
        ),
    }),
    defaultLevel: config.get("schema.registry.compatibility.level").toUpperCase(),
    isStrict: config.get("schema.providers.avro.validate.defaults"),
    maxBytes: config.get("schema.registry.max.bytes"),
  });
}
