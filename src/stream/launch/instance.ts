/**
 * Runs an instance of a stream application with the user's flags and configs. Used by `sluice stream run` and by
 * `start` of `sluice/stream`.
 */

import type { Caller } from "../../tools/access/caller.ts";
import type { ConnectionOptions } from "../../tools/access/options.ts";
import { Cluster } from "../../client/cluster.ts";
import { isStreamConfig, type StreamConfig, streamConfigOf } from "../../common/config/stream_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { DiskError } from "../../common/platform/disk.ts";
import { isApplicationName } from "../../client/stream_applications.ts";
import { StreamInstance } from "../runtime/instance.ts";
import type { StreamOptions } from "../runtime/options.ts";
import { StateDirectory } from "../runtime/state/state_directory.ts";
import { checkedTopic } from "../steps/topics.ts";
import { DEFAULT_LIMIT_BYTES } from "../stores/rows/memory.ts";
import { hasStores, type Topology } from "../graph/topology.ts";
import { clientSettings } from "../../tools/access/settings.ts";
import { withClientConfig, withCluster } from "../../tools/access/connect.ts";
import { stderrLogger } from "../../tools/access/loggers.ts";
import { registryOf } from "./schemas.ts";

/** Settings that override the application's configs. Durations are in milliseconds. */
interface ApplicationOptions {
  readonly guarantee: "exactly-once" | "at-least-once" | undefined;
  readonly deadLetterTopic: string | undefined;
  readonly lateTopic: string | undefined;
  readonly idleTimeout: number | undefined;
  readonly acceptStateChanges: boolean;
  readonly commitInterval: number | undefined;
  readonly sessionTimeout: number | undefined;
  readonly standbyReplicas: number | undefined;
  readonly registry: string | undefined;
}

export type InstanceOptions = ApplicationOptions & ConnectionOptions & {
  readonly stateDir: string | undefined;
};

/**
 * Validates an application id, and throws {@link UsageError} if it is invalid. `how` tells the user which option sets
 * the id.
 */
export function checkedApplicationId(id: unknown, how: string): string {
  if (typeof id === "string" && isApplicationName(id)) return id;
  throw new UsageError(
    `invalid application id "${id}"; expected up to 100 letters, digits, ".", "_" and "-". Pass a valid ` +
      `id as ${how}`,
  );
}

/**
 * Separates the configs of a stream application from the connection configs. The connection configs stay in the
 * options.
 */
export async function withStreamConfig<O extends ConnectionOptions>(given: O, context: Caller) {
  const { options } = await withClientConfig(given, context);
  const settings = [...clientSettings(options, context)].filter(([name]) => isStreamConfig(name));
  return { options: { ...given, isOwnConfig: isStreamConfig }, settings, config: streamConfigOf(settings) };
}

/** The default directory of the state stores; null when the user has no home directory. */
export function defaultStateDir({ process }: Caller): string | null {
  const home = process.env("HOME");
  const base = process.env("XDG_STATE_HOME") || process.env("LOCALAPPDATA") ||
    (home && `${home}/.local/state`);
  return process.env("SLUICE_STATE_DIR") || (base ? `${base}/sluice/streams` : null);
}

function withoutUndefined<T extends object>(fields: T): { [Name in keyof T]?: Exclude<T[Name], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;
}

/** Merges the flags and the configs into stream options. Flags override configs. */
function streamOptionsOf(flags: ApplicationOptions, config: StreamConfig): Partial<StreamOptions> {
  const deadLetterTopic = flags.deadLetterTopic ?? config["errors.dead.letter.queue.topic.name"];
  for (const topic of [deadLetterTopic, flags.lateTopic]) if (topic !== undefined) checkedTopic(topic);
  return withoutUndefined({
    guarantee: flags.guarantee ??
      (config["processing.guarantee"] === "at_least_once" ? "at-least-once" : undefined),
    deadLetterTopic,
    lateTopic: flags.lateTopic,
    idleTimeoutMs: flags.idleTimeout,
    acceptsStateChanges: flags.acceptStateChanges,
    commitIntervalMs: flags.commitInterval ?? config["commit.interval.ms"],
    sessionTimeoutMs: flags.sessionTimeout ?? config["session.timeout.ms"],
    standbyReplicas: flags.standbyReplicas ?? config["num.standby.replicas"],
    startAt: config["auto.offset.reset"] === "latest" ? "end" as const : undefined,
    heartbeatIntervalMs: config["heartbeat.interval.ms"],
    metadataMaxAgeMs: config["metadata.max.age.ms"],
    transactionTimeoutMs: config["transaction.timeout.ms"],
    rebalanceTimeoutMs: config["max.poll.interval.ms"],
    cleanupDelayMs: config["state.cleanup.delay.ms"],
    cacheBytes: config["statestore.cache.max.bytes"],
    partitioner: config["key.partitioner"] === "auto" ? undefined : config["key.partitioner"],
    sortBytes: config["repartition.sort.max.bytes"],
    producer: withoutUndefined({
      batchBytes: config["batch.size"],
      maxBatchBytes: config["batch.size"],
      bufferBytes: config["buffer.memory"],
      compression: config["compression.type"],
      deliveryTimeoutMs: config["delivery.timeout.ms"],
      lingerMs: config["linger.ms"],
      maxRequestBytes: config["max.request.size"],
      requestTimeoutMs: config["request.timeout.ms"],
      retryBackoffMs: config["retry.backoff.ms"],
    }),
    fetcher: withoutUndefined({
      maxBytes: config["fetch.max.bytes"],
      maxWaitMs: config["fetch.max.wait.ms"],
      partitionMaxBytes: config["max.partition.fetch.bytes"],
      retryBackoffMs: config["retry.backoff.ms"],
    }),
  });
}

/**
 * Opens the directory of the state stores. Throws if the user chose a directory that cannot be used. If the default
 * directory cannot be used, warns and returns null; the state stores then stay in memory.
 */
function openStateDirectory(
  { applicationId }: Topology,
  { chosen, logger, stateBytes }: { chosen: string | undefined; logger: Logger; stateBytes: number },
  context: Caller,
): StateDirectory | null {
  const { platform, process } = context;
  const inMemory = (reason: string) => {
    logger.warn(
      `cannot keep the state stores on disk; they are kept in memory (at most ${stateBytes} bytes) and ` +
        "restored from the cluster at each start",
      { reason },
    );
    return null;
  };
  const { openDatabase } = platform;
  if (openDatabase === undefined) return inMemory("this platform has no database");
  const root = chosen ?? defaultStateDir(context);
  if (root === null) {
    return inMemory("there is no home directory; set a directory with --state-dir DIRECTORY");
  }
  try {
    return StateDirectory.take(process.absolutePath(root), applicationId, {
      disk: platform.disk,
      logger,
      openDatabase,
    });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (chosen !== undefined) {
      throw new UsageError(`the state directory "${chosen}" cannot be used: ${error.message}`);
    }
    return inMemory(`${error.message}; set another directory with --state-dir DIRECTORY`);
  }
}

interface InstanceParts extends
  Partial<
    Pick<StreamOptions, "onTasks" | "onState" | "stateBytes" | "instanceName" | "deployment" | "file">
  > {
  readonly topology: Topology;
  readonly options: InstanceOptions;
  readonly config: StreamConfig;
  /** Receives the warnings; without a logger they are printed. */
  readonly logger?: Logger;
}

/** Connects to the cluster, creates a stream instance and passes it to `run`. Closes everything afterwards. */
export async function withInstance<T>(
  { topology, options, config, logger: givenLogger, ...others }: InstanceParts,
  context: Caller,
  run: (instance: StreamInstance, cluster: Cluster) => Promise<T>,
): Promise<T> {
  const settings = streamOptionsOf(options, config);
  return await withCluster(options, context, async (connected) => {
    const { clientId, requestTimeoutMs } = connected.options;
    const cluster = new Cluster({
      ...connected.options,
      // An application retries for as long as it runs, and its readers and writers report trouble that lasts.
      leaderWait: { timeoutMs: options.timeout, onLong() {} },
      logger: givenLogger ?? stderrLogger(context, "warning: "),
      clientId: config["client.id"] ?? clientId,
      requestTimeoutMs: config["request.timeout.ms"] ?? requestTimeoutMs,
    });
    const directory = !hasStores(topology) ? null : openStateDirectory(topology, {
      chosen: options.stateDir ?? config["state.dir"],
      logger: cluster.options.logger,
      stateBytes: others.stateBytes ?? DEFAULT_LIMIT_BYTES,
    }, context);
    const registry = topology.schemas.registry = registryOf(cluster, options, context);
    topology.schemas.warn = (text) => cluster.options.logger.warn(text);
    const instanceName = `${context.process.hostName()}/${context.process.pid}`;
    try {
      return await run(
        new StreamInstance(cluster, { topology, directory, instanceName, ...settings, ...others }),
        cluster,
      );
    } finally {
      registry.close();
      // The client closes first, because a store that is being opened may wait for the cluster.
      cluster.close();
      await directory?.close();
    }
  });
}
