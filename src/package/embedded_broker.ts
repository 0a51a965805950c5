/** Runs the broker of `startBroker()` in the process of its caller. */

import type { BrokerOptions, RunningBroker } from "./index.d.cts";
import type { BrokerConfig } from "../common/config/broker_config.ts";
import { loadConfig } from "../common/config/sources/load.ts";
import { decodeUtf8 } from "../common/core/bytes/bytes.ts";
import { UsageError } from "../common/core/errors.ts";
import { type Logger, silentLogger } from "../common/core/logger.ts";
import type { FileAccess } from "../node/apply_file.ts";
import { Node } from "../node/node.ts";
import { formatAddress } from "../common/platform/network/address.ts";
import type { Address } from "../common/platform/network/network.ts";
import { currentPlatform, currentProcess } from "../common/platform/adapters/current.ts";
import { makeEphemeralDirectory } from "../common/platform/adapters/disk/ephemeral_directory.ts";
import { LogOutput } from "../common/platform/log_output.ts";
import type { Clock } from "../common/platform/platform.ts";
import type { OutputStream } from "../common/platform/process.ts";
import { brokerAdmin } from "./broker_admin.ts";

/** Starts a broker in this process; resolves when clients can produce and consume. */
export async function startEmbeddedBroker(options: BrokerOptions): Promise<RunningBroker> {
  const [platform, process] = await Promise.all([currentPlatform(), currentProcess()]);
  const { log = false, host = "127.0.0.1" } = options;
  const settings = {
    "listeners": `PLAINTEXT://${formatAddress({ host, port: options.port ?? 0 })}`,
    "http.listen": "off",
    "schema.registry.listeners": `http://${formatAddress({ host, port: 0 })}`,
    "test.controls.enable": true,
    ...(typeof log === "string" ? { "logging.level": log } : {}),
    ...options.configs,
  };
  const flags = Object.entries(settings).map(([name, value]): [string, string] => [name, String(value)]);
  const dataDir = options.dataDir ?? options.configs?.["log.dirs"] ?? options.configs?.["log.dir"];
  const temporary = dataDir === undefined ? makeEphemeralDirectory(platform.disk) : null;
  const cleanUp = () => {
    if (temporary !== null) platform.disk.remove(temporary);
  };
  flags.push(["log.dirs", temporary ?? String(dataDir)]);
  try {
    const { config } = await loadConfig({ flags, environment: {} });
    if (config.get("broker.cores") !== "1") {
      throw new UsageError(
        'broker.cores: startBroker runs only one broker; use the command "sluice broker" for more',
      );
    }
    const logger = loggerFor(log, config, { stderr: process.stderr, clock: platform.clock });
    const access = { disk: platform.disk, env: (name: string) => process.env(name) };
    const apply = options.apply === undefined ? null : await clusterFile(options.apply, access);
    let node = await Node.start({ platform, config, logger, usage: process });
    await apply?.(node, { config, logger }).catch(async (error) => {
      await node.stop();
      throw error;
    });
    const [address] = node.addresses.values();
    const restartFlags = [...flags, ...boundPorts(config, node)];
    let isStopped = false;
    const checkIsRunning = () => {
      if (isStopped) throw new UsageError("the broker is stopped");
    };
    // A restart or a stop waits for an earlier restart, whose caller gets its error.
    let restarted: Promise<unknown> = Promise.resolve();
    const restart = async () => {
      checkIsRunning();
      const restarting = restarted.then(async () => {
        const { config } = await loadConfig({ flags: restartFlags, environment: {} });
        await node.stop();
        node = await Node.start({ platform, config, logger, usage: process });
      });
      restarted = Promise.allSettled([restarting]);
      await restarting;
    };
    const stop = () => {
      isStopped = true;
      return restarted.then(() => node.stop()).finally(cleanUp);
    };
    return {
      ...address!,
      bootstrap: formatAddress(address!),
      clusterId: node.clusterId,
      schemaRegistry: registryUrl(settings["schema.registry.listeners"], node.registryAddresses),
      admin: brokerAdmin(async () => {
        checkIsRunning();
        await restarted;
        return node.openClient("sluice-admin");
      }),
      restart,
      stop,
      [Symbol.asyncDispose]: stop,
    };
  } catch (error) {
    cleanUp();
    throw error;
  }
}

/** Returns the configs with which a node binds the ports that it has now, also where it chose free ones. */
function boundPorts(config: BrokerConfig, node: Node): [string, string][] {
  const withPort = (listener: string, bound: Address | null | undefined) =>
    bound ? listener.replace(/:0$/, `:${bound.port}`) : listener;
  const listeners = config.get("listeners").map((one) =>
    withPort(one, node.addresses.get(one.split(":")[0]!.toUpperCase()))
  );
  const registries = config.get("schema.registry.listeners")
    .map((one, index) => withPort(one, node.registryAddresses[index]));
  return [
    ["listeners", listeners.join()],
    ["schema.registry.listeners", registries.join()],
    ["http.listen", withPort(config.get("http.listen"), node.httpAddress)],
  ];
}

/** Reads the cluster file, and returns the function that applies it. */
async function clusterFile(file: string | object, access: FileAccess) {
  const { applyAtStart, readApplyOption } = await import("../node/apply_file.ts");
  return applyAtStart.bind(null, readApplyOption(file, access));
}

function loggerFor(
  log: NonNullable<BrokerOptions["log"]>,
  config: BrokerConfig,
  { stderr, clock }: { readonly stderr: OutputStream; readonly clock: Clock },
): Logger {
  if (log === false) return silentLogger;
  const stream = typeof log === "function" ? streamTo(log) : stderr;
  const level = config.get("logging.level");
  const format = config.get("logging.format");
  return new LogOutput({ stream, clock, level, format }).logger;
}

/** Creates an output stream that calls `onLine` for each write. Each write is one line. */
function streamTo(onLine: (line: string) => void): OutputStream {
  const writeNow = (bytes: Uint8Array) => onLine(decodeUtf8(bytes, 0, bytes.length).trimEnd());
  const write = (bytes: Uint8Array) => Promise.resolve(writeNow(bytes));
  return { isTerminal: false, columns: () => null, write, writeNow };
}

/** Returns the URL of the first schema registry listener, or "" if there is none. */
function registryUrl(listeners: string | number | boolean, [first]: readonly Address[]): string {
  if (first === undefined) return "";
  return `${String(listeners).startsWith("https") ? "https" : "http"}://${formatAddress(first)}`;
}
