/**
 * Adapts a node to Sluice's container image: chooses its default data directory and addresses, following the mounts and
 * variables of common Kafka images, and writes the status file for the health check. These defaults depend on how the
 * container was started, so the image's config file cannot hold them. SLUICE_IMAGE is the status file's path.
 */

import { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { LoadedConfig } from "../../../common/config/sources/load.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { configuredListeners } from "../../../node/listeners/listeners.ts";
import type { Ready } from "../../../node/ready.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { isWildcard } from "../../../common/platform/network/address.ts";

const IMAGE_DATA_DIR = "/data";
/** Where the images of Confluent, Apache, Bitnami and Wurstmeister keep their data, and where compose files put it. */
const KAFKA_DATA_DIRS = [
  "/var/lib/kafka/data",
  "/bitnami/kafka/data",
  "/tmp/kraft-combined-logs",
  "/tmp/kafka-logs",
  "/kafka/kafka-logs",
];
/** Where compose files mount a `server.properties` for the images of Bitnami and Apache. */
const KAFKA_CONFIG_FILES = [
  "/bitnami/kafka/config/server.properties",
  "/opt/bitnami/kafka/config/server.properties",
  "/mnt/shared/config/server.properties",
];
/** Linux has this file only in the host's network namespace. */
const HOST_NETWORK_FILE = "/proc/sys/net/core/netdev_max_backlog";

/** Whether the container has a network of its own, and not that of its host. */
export function hasOwnNetwork(disk: Disk): boolean {
  return !disk.exists(HOST_NETWORK_FILE);
}

/** Returns the config file that is mounted where Kafka's images read one. */
export function mountedConfigFile(disk: Disk): string | undefined {
  return KAFKA_CONFIG_FILES.find((path) => disk.exists(path));
}

export interface Container {
  readonly disk: Disk;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The config file, and whether it is that of {@link mountedConfigFile}. */
  readonly file: string | undefined;
  readonly isMounted: boolean;
}

/** Chooses the data directory and the addresses, where the user has not. */
export function withImageDefaults(
  { config, others, notes, warnings }: LoadedConfig,
  { disk, environment, file, isMounted }: Container,
): LoadedConfig {
  const statics = new Map(config.statics);
  const messages = { notes: [...notes], warnings: [...warnings] };
  const given = statics.get("log.dirs");
  const isImageDefault = given?.text === IMAGE_DATA_DIR && given.origin === "file" &&
    (file === undefined || !/^\s*"?(log\.)?dirs\b/m.test(textOf(disk, file)));
  const folder = isImageDefault
    ? config.statics.get("log.dir")?.text ?? mountedFolder(disk)
    : isMounted && given?.origin === "file"
    ? given.text
    : undefined;
  if (folder !== undefined && folder !== IMAGE_DATA_DIR) {
    const hasOwnData = disk.exists(`${IMAGE_DATA_DIR}/meta.properties`);
    statics.set("log.dirs", { text: hasOwnData ? IMAGE_DATA_DIR : folder, origin: "node" });
    if (hasOwnData) {
      messages.warnings.push(
        `${folder} is not used, because ${IMAGE_DATA_DIR} has the data of this node; to use it, move the data there`,
      );
    }
  }
  const zooKeeper = ["KAFKA_ZOOKEEPER_CONNECT", "KAFKA_CFG_ZOOKEEPER_CONNECT"].find((name) =>
    environment[name]
  );
  // These variables indicate a compose file whose clients run in other containers. The image's default advertised
  // address is then dropped, since Bitnami's image would advertise the container's host name.
  const isAmongContainers = zooKeeper !== undefined || Boolean(environment["KAFKA_CFG_PROCESS_ROLES"]);
  if (isAmongContainers && file === undefined && statics.get("advertised.listeners")?.origin === "file") {
    statics.delete("advertised.listeners");
  }
  // These gave the address before Kafka had listeners. As there, `advertised.listeners` wins.
  const host = environment["KAFKA_ADVERTISED_HOST_NAME"];
  const port = environment["KAFKA_ADVERTISED_PORT"];
  const plain = configuredListeners(config, "broker").find(({ name }) => name === "PLAINTEXT");
  const advertised = statics.get("advertised.listeners");
  if ((host || port) && plain && (advertised === undefined || advertised.origin === "file" && !file)) {
    const text = `PLAINTEXT://${host ?? ""}:${port || plain.address.port}`;
    statics.set("advertised.listeners", { text, origin: "node" });
  }
  if (zooKeeper !== undefined && config.isSingleNode && config.get("node.id") > 1) {
    messages.warnings.push(
      `${zooKeeper} is not used, so this broker forms a single-node cluster; to form a larger cluster, set ` +
        "KAFKA_CONTROLLER_QUORUM_VOTERS on each, and otherwise remove that variable",
    );
  }
  if (!statics.has("http.listen") && config.get("process.roles").includes("broker")) {
    const reason = reasonToHideHttp(config, disk);
    if (reason === null) {
      statics.set("http.listen", { text: "0.0.0.0:8080", origin: "node" });
      statics.set("http.allow.remote", { text: "true", origin: "node" });
    } else {
      messages.notes.push(
        `HTTP is reachable only inside the container, because ${reason}; set http.listen to open it`,
      );
    }
  }
  return { config: new BrokerConfig(statics), others, ...messages };
}

/** Returns the first of Kafka's folders that is on a volume. */
function mountedFolder(disk: Disk): string | undefined {
  const mounts = textOf(disk, "/proc/self/mountinfo").split("\n").map((line) => line.split(" ")[4] ?? "")
    .filter((path) => /kafka|kraft|bitnami/.test(path));
  return KAFKA_DATA_DIRS.find((folder) => mounts.some((path) => `${folder}/`.startsWith(`${path}/`)));
}

/**
 * Returns why HTTP must stay inside the container, or null to open it. HTTP has no authentication by default, so it is
 * opened only to those who can do everything over the Kafka protocol anyway.
 */
function reasonToHideHttp(config: BrokerConfig, disk: Disk): string | null {
  const listeners = configuredListeners(config, "broker");
  if (config.statics.get("http.allow.remote")?.text === "false") return "http.allow.remote is false";
  if (config.get("http.login")) return "passwords must not cross a network without TLS";
  if (listeners.some(({ protocol }) => protocol !== "PLAINTEXT")) {
    return "a listener has TLS or authentication";
  }
  if (!listeners.some(({ address }) => isWildcard(address.host))) return "no listener is on all addresses";
  return hasOwnNetwork(disk) ? null : "the container uses the host network";
}

function textOf(disk: Disk, path: string): string {
  const bytes = disk.exists(path) ? disk.readFile(path) : new Uint8Array(0);
  return decodeUtf8(bytes, 0, bytes.length);
}

/**
 * Tells the health check of the image that the node is starting, or where to ask it: `http HOST PORT`, or `tcp HOST
 * PORT` if HTTP is off or has TLS. Returns the reason if the file cannot be written.
 */
export function writeStatus(
  { disk, path }: { readonly disk: Disk; readonly path: string },
  node: { readonly ready: Ready; readonly config: BrokerConfig } | null,
): string | null {
  try {
    const file = disk.open(path, { create: true });
    try {
      file.truncate(0);
      file.write(encodeUtf8(`${node === null ? "starting" : probeOf(node.ready, node.config)}\n`), 0);
    } finally {
      file.close();
    }
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error.message;
    throw error;
  }
}

function probeOf({ http, listeners, controller }: Ready, config: BrokerConfig): string {
  const isPlain = http !== null && !config.get("http.tls");
  const { host, port } = isPlain ? http : Object.values(listeners)[0] ?? controller!;
  return `${isPlain ? "http" : "tcp"} ${isWildcard(host) ? "127.0.0.1" : host} ${port}`;
}
