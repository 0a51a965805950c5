/**
 * The process lifecycle of `sluice broker`, `sluice controller` and demo nodes: logging, signals, ephemeral data, and
 * restarts after a reload. The process runs one node (serve.ts), or with `broker.cores` is the parent of several
 * brokers (serve_all.ts). Each child runs this code too, with `supervised` set.
 */

import type { Planner } from "../../../tools/admin/cluster_file/section.ts";
import type { Application } from "../../../client/stream_applications.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { LoadedConfig } from "../../../common/config/sources/load.ts";
import type { OtherInputs } from "../../../common/config/sources/other_inputs.ts";
import { debugging } from "../../../common/core/debugging.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { needsSeveral } from "../../../node/cores/core_count.ts";
import { directoriesOf } from "../../../node/cores/member_data.ts";
import { withSettings } from "../../../node/cores/member_settings.ts";
import { SupervisedBroker } from "../../../node/cores/supervised_broker.ts";
import type { Ready } from "../../../node/ready.ts";
import { makeEphemeralDirectory } from "../../../common/platform/adapters/disk/ephemeral_directory.ts";
import { LogOutput } from "../../../common/platform/log_output.ts";
import { withLocalRoutes } from "../../../common/platform/network/local_routes.ts";
import type { Process } from "../../../common/platform/process.ts";
import { within } from "../../../common/platform/time/within.ts";
import { type CliContext, ExitCode } from "../../context.ts";
import { STALLED_OUTPUT_MS } from "../../stalled_output.ts";
import { SAME_SIGNAL_MS } from "../terminal/interrupt.ts";

/** The dependencies of a node, apart from its config. */
export interface Run {
  readonly logger: Logger;
  readonly others: OtherInputs;
  /** The node's data directories. */
  readonly directories: readonly string[];
  /** Resolves with the signal's name when the node must stop, which includes a restart after a reload. */
  readonly stopped: Promise<string>;
  /** Stops the node as if the process had received `signal`. */
  stop(signal: string): void;
  /** Cleanup functions that run in reverse order after a stop or a second signal, but not after an uncaught error. */
  readonly lastSteps: (() => void)[];
  /** The link to the parent process if this is one of several supervised brokers on a machine; otherwise null. */
  readonly supervised: SupervisedBroker | null;
  /** Called when the node, or every broker of the machine, is ready. */
  onReady(ready: Ready): void;
  /** Checks a deployed stream application before it starts. Throws if this node must not run the application. */
  readonly checkApplication?: (application: Application) => void;
  /** Computes the changes that are needed to apply the cluster file given with `--apply`. */
  readonly clusterFile?: Planner;
}

/** Starts a node with the settings that `load` finds, reports when it is ready, and stops it on a signal. */
export async function runBroker(
  load: (context: CliContext) => Promise<LoadedConfig>,
  given: CliContext,
  options: Pick<Run, "checkApplication" | "clusterFile"> = {},
): Promise<number> {
  const supervised = SupervisedBroker.in(given.process);
  const context = supervised === null ? given : {
    ...given,
    process: supervised.process,
    platform: withLocalRoutes(given.platform, () => supervised.routes),
  };
  debugging.overwritesRequests = context.process.env("SLUICE_DEBUG") === "requests";
  for (let loaded: LoadedConfig | null = await load(context); loaded !== null;) {
    loaded = await runWith(loaded, { ...options, supervised, load }, context);
  }
  return ExitCode.DONE;
}

/** Runs a node until it is stopped. Returns the configs to start it again with after a reload, and else null. */
async function runWith(
  loaded: LoadedConfig,
  { supervised, load, ...options }: Pick<Run, "checkApplication" | "clusterFile" | "supervised"> & {
    readonly load: (context: CliContext) => Promise<LoadedConfig>;
  },
  context: CliContext,
): Promise<LoadedConfig | null> {
  const { process, platform } = context;
  const config = supervised === null
    ? withEphemeralDirectory(loaded.config, context)
    : supervised.settle(loaded.config);
  const output = new LogOutput({
    stream: process.stderr,
    clock: platform.clock,
    level: config.get("logging.level"),
    format: config.get("logging.format"),
  });
  const logger = supervised === null ? output.logger : output.logger.with({ core: supervised.core });
  if (supervised === null) {
    for (const note of loaded.notes) logger.info(note);
    for (const warning of loaded.warnings) logger.warn(warning);
  }
  const directories = directoriesOf(config);
  const removeData = () => directories.forEach((path) => platform.disk.remove(path));
  const lastSteps = config.get("ephemeral") ? [removeData] : [];
  const isParentOfBrokers = supervised === null && needsSeveral(config, context);
  // systemd reloads a service with SIGHUP.
  const reload = supervised === null && !isParentOfBrokers && isService(process)
    ? new Reload(loaded, { process, logger, load: () => load(context) })
    : null;
  const hasRestart = isParentOfBrokers || reload !== null;
  const stop = stopRequests(context, logger, { hasRestart, cleanUp: () => runCleanups(lastSteps) });
  let isStopped = false;
  void stop.requested.then(() => isStopped = true);
  const path = supervised === null ? process.env("SLUICE_IMAGE") : undefined;
  const container = path ? await import("./container.ts") : null;
  const writeHealthStatus = (ready: Ready | null) => {
    const reason = container?.writeStatus({ disk: platform.disk, path: path! }, ready && { ready, config });
    if (reason) logger.warn("the health check of the image cannot see this node", { reason });
  };
  writeHealthStatus(null);
  // The node exits even if nobody reads its log.
  const flushLog = () => within(context.platform.timers, STALLED_OUTPUT_MS, output.flush());
  process.onUncaught((error) => {
    const stack = error instanceof Error ? error.stack : undefined;
    logger.error("stopping: unhandled error", { error: messageOf(error), stack });
    void flushLog().then(() => process.exit(ExitCode.FAILED));
  });
  const run: Run = {
    logger,
    others: loaded.others,
    directories,
    stopped: reload === null ? stop.requested : Promise.race([stop.requested, reload.requested]),
    onReady(ready) {
      writeHealthStatus(ready);
      reload?.onReady();
      process.tellReady();
    },
    stop: stop.ask,
    lastSteps,
    supervised,
    ...options,
  };
  try {
    if (isParentOfBrokers) {
      const loadAgain = async () => {
        const { config: fresh } = await load(context);
        return fresh.get("ephemeral") ? asEphemeral(directories.join(), fresh) : fresh;
      };
      await (await import("./serve_all.ts")).serveAll(config, { ...run, load: loadAgain }, context);
    } else await (await import("./serve.ts")).serveNode(config, run, context);
    return isStopped ? null : reload?.configs ?? null;
  } finally {
    reload?.release();
    stop.release();
    runCleanups(lastSteps);
    await flushLog();
  }
}

function runCleanups(steps: (() => void)[]): void {
  for (let step = steps.pop(); step !== undefined; step = steps.pop()) step();
}

/**
 * For an ephemeral node, creates a temporary data directory and returns a config that uses it. Otherwise returns
 * `config` unchanged.
 */
function withEphemeralDirectory(config: BrokerConfig, { platform }: CliContext): BrokerConfig {
  if (!config.get("ephemeral")) return config;
  return asEphemeral(makeEphemeralDirectory(platform.disk), config);
}

/** Returns the config of an ephemeral node whose data directory is `directory`. By default it is a test broker. */
function asEphemeral(directory: string, config: BrokerConfig): BrokerConfig {
  const isTestBroker = !config.statics.has("test.controls.enable") && !config.get("remote.storage.read.only");
  return withSettings(config, {
    "log.dirs": directory,
    "metadata.log.dir": null,
    ...isTestBroker && { "test.controls.enable": "true" },
  });
}

/**
 * Installs the handlers for stop signals. The first signal stops the node gracefully; a second signal exits
 * immediately. With `hasRestart`, SIGHUP is left to the handler that reloads the configs.
 */
export function stopRequests(
  { process, platform: { clock } }: CliContext,
  logger: Logger,
  { hasRestart, cleanUp }: { readonly hasRestart: boolean; cleanUp(): void },
): { readonly requested: Promise<string>; ask(signal: string): void; release(): void } {
  const { promise, resolve } = Promise.withResolvers<string>();
  let askedMs: number | null = null;
  const ask = (signal: string) => {
    if (askedMs !== null) {
      if (clock.monotonicMs() - askedMs < SAME_SIGNAL_MS) return;
      logger.warn("received a second signal; exiting immediately", { signal });
      cleanUp();
      process.exit(ExitCode.INTERRUPTED);
    }
    askedMs = clock.monotonicMs();
    resolve(signal);
  };
  const signals = hasRestart ? ["SIGINT", "SIGTERM"] as const : ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  const handlers = signals.map((signal) =>
    process.onSignal(signal, () => {
      if (signal === "SIGHUP" && process.outlivesTerminal) {
        logger.info("ignoring SIGHUP, because the process was started with nohup or similar");
      } else ask(signal);
    })
  );
  return { requested: promise, ask, release: () => handlers.forEach((remove) => remove()) };
}

// Handles `systemctl reload` (SIGHUP) for a node that runs in a single process. If the configs have changed, the node
// restarts in the same process. Invalid configs and ephemeral nodes cause no restart.

/** Whether systemd has started this very process. It then has no terminal that SIGHUP could be about. */
function isService(process: Pick<Process, "env" | "pid">): boolean {
  return process.env("NOTIFY_SOCKET") !== undefined ||
    process.env("SYSTEMD_EXEC_PID") === String(process.pid);
}

interface ReloadParts {
  readonly process: Pick<Process, "onSignal">;
  readonly logger: Logger;
  load(): Promise<LoadedConfig>;
}

class Reload {
  /** The new configs, once {@link requested} has resolved. */
  configs: LoadedConfig | null = null;
  /** Resolves when the node must stop, to start with other configs. */
  readonly requested: Promise<string>;
  /** Removes the handler of the signal. */
  readonly release: () => void;
  /** A reload that comes during the start waits for this call. */
  readonly onReady: () => void;

  constructor(running: LoadedConfig, parts: ReloadParts) {
    const ready = Promise.withResolvers<void>();
    const requested = Promise.withResolvers<string>();
    this.onReady = ready.resolve;
    this.requested = requested.promise;
    this.release = parts.process.onSignal("SIGHUP", () =>
      void ready.promise.then(async () => {
        const configs = await changedConfigs(running, parts);
        if (configs === null) return;
        this.configs = configs;
        requested.resolve("SIGHUP");
      }));
  }
}

/** Reads the configs anew. Returns null if the node goes on as it is. */
async function changedConfigs(
  running: LoadedConfig,
  { logger, load }: ReloadParts,
): Promise<LoadedConfig | null> {
  const textOf = ({ config }: LoadedConfig) =>
    JSON.stringify(Array.from(config.statics, ([name, { text }]) => `${name}=${text}`).sort());
  try {
    const fresh = await load();
    if (textOf(fresh) === textOf(running)) {
      for (const warning of fresh.warnings) logger.warn(warning);
      logger.info("reload: no config has changed");
    } else if (running.config.get("ephemeral")) {
      logger.error("reload refused: an ephemeral node would lose its data");
    } else return fresh;
  } catch (error) {
    logger.error("reload refused; the node keeps its configs", { reason: messageOf(error) });
  }
  return null;
}
