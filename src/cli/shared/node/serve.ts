/**
 * Runs one node in this process, for run.ts: starts it, applies the cluster file, prints the ready line, and starts the
 * deployed stream applications. The node stops on a signal, on a failure, or after it has left the cluster.
 * `supervised` is set if it is one of several brokers under a parent process (`broker.cores`).
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { Node, type NodeOptions } from "../../../node/node.ts";
import { compileWhenBusy } from "../../../common/platform/compilation.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { type CliContext, ExitCode, print } from "../../context.ts";
import { routesTo } from "../../../node/cores/routes.ts";
import { readyLine } from "../../../node/ready.ts";
import type { Run } from "./run.ts";
import { logPauses } from "../../../common/platform/time/pauses.ts";

/** The delay before the executable's code is locked in memory. The first clients should not wait for that. */
const LOCK_CODE_AFTER_MS = 1_000;

/** How long the startup may continue after a stop signal, in milliseconds. */
const START_GRACE_MS = 3_000;

/** Starts a node, reports when it is ready, and stops it on a signal. */
export async function serveNode(config: BrokerConfig, run: Run, context: CliContext): Promise<void> {
  try {
    await serve(config, run, context);
  } catch (error) {
    throw withAdvice(error, run, context);
  }
}

/** Adds what to do to an error of the disk that keeps the node from running. */
function withAdvice(error: unknown, { directories }: Run, { process }: CliContext): unknown {
  if (!(error instanceof DiskError)) return error;
  const user = process.userId?.();
  const directory = directories.find((path) => error.path.startsWith(path));
  if (error.code === "denied" && user !== undefined && directory !== undefined) {
    const remedy = process.env("SLUICE_IMAGE")
      ? `Mount the volume writable, and make that user the owner of its directory (chown -R ${user} DIRECTORY; fsGroup in ` +
        "Kubernetes), or run the container as the directory's owner (--user)."
      : `Make that user its owner (chown -R ${user} ${directory}), or choose another directory with --data-dir.`;
    return new CommandError([error.message, `User ${user} cannot write to ${directory}. ${remedy}`]);
  }
  if (error.code !== "no-space") return error;
  // Even a node that only serves reads must store its vote and its registration first.
  return new CommandError([
    `the disk of ${error.path} is full, and the node cannot run without writing to it (${error.message})`,
    "Free a few megabytes on that disk or enlarge it, and start the node again. Do not remove segments.",
  ]);
}

async function serve(config: BrokerConfig, run: Run, context: CliContext): Promise<void> {
  const { process, platform } = context;
  const { logger, directories, supervised } = run;
  const failed = Promise.withResolvers<never>();
  failed.promise.catch(() => {});
  const neighbours = supervised === null ? {} : { neighbours: supervised.neighbours };
  const starting = startNode(config, context, {
    logger,
    others: run.others,
    onFailure: failed.reject,
    ...neighbours,
  });
  const node = await Promise.race([starting, failed.promise, stoppedAtStart(run.stopped, context)]);
  const apply = async () => {
    if (run.clusterFile === undefined) return;
    const { applyAtStart } = await import("../../../node/apply_file.ts");
    await applyAtStart(run.clusterFile, node, { config, logger, stopped: run.stopped });
  };
  // A broker that runs alone applies the cluster file now. A broker with a parent process waits for the parent's
  // request, which comes when all brokers are serving. This spreads the file's topics over all brokers.
  if (supervised === null) {
    await Promise.race([apply(), failed.promise, stoppedAtStart(run.stopped, context)]).catch(
      async (error) => {
        await node.stop();
        throw error;
      },
    );
  } else void supervised.applyOnRequest(apply);
  const topics = process.env("KAFKA_CREATE_TOPICS");
  if (topics && (supervised?.core ?? 1) === 1 && node.roles.includes("broker")) {
    await (await import("../../../node/image_topics.ts")).createImageTopics(topics, node, logger);
  }
  const startupMs = platform.clock.monotonicMs();
  const ready = {
    nodeId: node.id,
    clusterId: node.clusterId,
    roles: node.roles,
    listeners: Object.fromEntries(node.addresses),
    controller: node.controllerAddress,
    http: node.httpAddress,
    dataDir: directories.join(),
    startupMs,
  };
  const format = supervised === null ? config.get("logging.format") : "json";
  // Ignores a write error, so that the broker keeps running if the parent process has closed standard output.
  await print(context, readyLine(ready, { format, isHttpSecure: config.get("http.tls") })).catch(() => {});
  run.onReady(ready);
  const locking = platform.timers.after(LOCK_CODE_AFTER_MS, () => void process.keepCodeResident?.());
  const routes = () => supervised?.routes ?? routesTo(config, { ready, machine: process.hostName() });
  const applications = config.get("stream.deploy.enable") && node.roles.includes("broker")
    ? (await import("../applications/host.ts")).startApplications(
      node,
      { config, routes, check: run.checkApplication },
      context,
    )
    : null;
  const ends: Promise<string | void>[] = [run.stopped, failed.promise];
  const leave = async () => await (await import("./leave.ts")).decommissionSelf(node, run, context);
  if (supervised !== null) ends.push(supervised.leaving.then(leave));
  if (supervised?.isWanted === true) void (await import("./leave.ts")).cancelDecommission(node, run, context);
  const compilation = compileWhenBusy(platform, process);
  const pauses = logPauses(platform, { logger, pausedMs: node.pausedMs });
  try {
    const signal = await Promise.race(ends) ?? undefined;
    logger.info("stopping", { signal });
  } finally {
    locking.cancel();
    compilation.cancel();
    pauses.cancel();
    await applications?.stop();
    await node.stop();
    const uptimeMs = Math.round(platform.clock.monotonicMs() - startupMs);
    logger.info("stopped", { uptimeMs, pid: process.pid });
  }
}

async function startNode(
  config: BrokerConfig,
  { platform, process }: CliContext,
  more: Pick<NodeOptions, "logger" | "others" | "onFailure" | "neighbours">,
): Promise<Node> {
  const isContained = Boolean(process.env("SLUICE_IMAGE")) &&
    (await import("./container.ts")).hasOwnNetwork(platform.disk);
  try {
    const hostName = process.hostName();
    return await Node.start({ platform, config, hostName, isContained, usage: process, ...more });
  } catch (error) {
    if (error instanceof NetworkError && error.code === "address-in-use") {
      throw new CommandError(
        `${error.message}; is another node running? Set another address with --listen or --http`,
      );
    }
    throw error;
  }
}

/** Rejects a short time after a stop signal arrives. The caller uses this to abort a startup that takes too long. */
async function stoppedAtStart(stopped: Promise<string>, { platform }: CliContext): Promise<never> {
  const signal = await stopped;
  await platform.timers.sleep(START_GRACE_MS);
  throw new CommandError(`received ${signal} before the node had started`, ExitCode.INTERRUPTED);
}
