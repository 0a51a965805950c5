/**
 * Apache Kafka as a peer: a KRaft node with both roles, the server.properties and the JVM options that its
 * distribution comes with (1 GB heap, G1, three network and eight I/O threads), from the jars of Maven Central.
 */

import { freePort } from "../../testing/free_ports.ts";
import type { JavaTools } from "../../golden/java.ts";
import {
  type Peer,
  type PeerProcess,
  spawnPeer,
  type StartOptions,
  tlsConfigs,
  type TlsListener,
} from "./peer.ts";
import { runClient } from "./process.ts";

/** KAFKA_HEAP_OPTS and KAFKA_JVM_PERFORMANCE_OPTS of kafka-server-start and kafka-run-class. */
const KAFKA_JVM = [
  ...["-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"],
  ...["-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent"],
  "-Djava.awt.headless=true",
  // Not in those scripts: the CPU time of a compiler thread that has exited cannot be read.
  "-XX:-UseDynamicNumberOfCompilerThreads",
];

/** Replaces the shipped heap under load. Its regions of 1 MB make each large request a humongous allocation for G1. */
export const LARGE_HEAP = ["-Xmx2G", "-Xms2G", "-XX:G1HeapRegionSize=16M"];

/** config/server.properties of the distribution, less addresses and directories. */
const SHIPPED: Readonly<Record<string, string>> = {
  "num.network.threads": "3",
  "num.io.threads": "8",
  "socket.send.buffer.bytes": "102400",
  "socket.receive.buffer.bytes": "102400",
  "socket.request.max.bytes": "104857600",
  "num.partitions": "1",
  "num.recovery.threads.per.data.dir": "1",
  "log.retention.hours": "168",
  "log.segment.bytes": "1073741824",
  "log.retention.check.interval.ms": "300000",
  "group.initial.rebalance.delay.ms": "0",
};

const CLUSTER_ID = "Sluice-BenchCluster--0";

interface Node {
  readonly id: number;
  readonly port: number;
  readonly controllerPort: number;
  readonly directory: string;
  /** How many nodes the cluster has, for the replication of internal topics. */
  readonly nodes: number;
  readonly bootstrap: string;
  readonly tls?: TlsListener;
  readonly configs?: StartOptions["configs"];
  readonly configsOf?: ConfigsOfNode | undefined;
}

/** Further configs for one of three nodes, given its value of `listeners`. */
type ConfigsOfNode = (listeners: string) => Record<string, string>;

async function writeProperties(node: Node): Promise<string> {
  const listeners = `PLAINTEXT://127.0.0.1:${node.port},CONTROLLER://127.0.0.1:${node.controllerPort}`;
  const properties: Record<string, string> = {
    ...SHIPPED,
    "process.roles": "broker,controller",
    "node.id": `${node.id}`,
    listeners,
    "advertised.listeners": listeners,
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "controller.quorum.bootstrap.servers": node.bootstrap,
    "log.dirs": node.directory,
    "offsets.topic.replication.factor": `${node.nodes}`,
    "transaction.state.log.replication.factor": `${node.nodes}`,
    "transaction.state.log.min.isr": `${Math.min(2, node.nodes)}`,
    "share.coordinator.state.topic.replication.factor": `${node.nodes}`,
    "share.coordinator.state.topic.min.isr": `${Math.min(2, node.nodes)}`,
    ...(node.tls === undefined ? {} : tlsConfigs(node.tls, listeners)),
    ...node.configs,
    ...node.configsOf?.(listeners),
  };
  const file = `${node.directory}.properties`;
  await Deno.writeTextFile(
    file,
    Object.entries(properties).map(([key, value]) => `${key}=${value}\n`).join(""),
  );
  return file;
}

function start(tools: JavaTools, node: Node, jvmOptions: readonly string[]): PeerProcess {
  return spawnPeer([
    "java",
    ...KAFKA_JVM,
    ...jvmOptions,
    "-cp",
    tools.classPath,
    "kafka.Kafka",
    `${node.directory}.properties`,
  ], {
    port: node.port,
    logFile: `${node.directory}.log`,
  });
}

async function format(tools: JavaTools, file: string, how: readonly string[]): Promise<void> {
  const words = ["format", ...how, "-t", CLUSTER_ID, "-c", file];
  const jvm = ["-Xmx256m", "-XX:TieredStopAtLevel=1"];
  await runClient("java", [...jvm, "-cp", tools.classPath, "kafka.tools.StorageTool", ...words], {
    timeoutMs: 60_000,
  });
}

/** Kafka of the version that scripts/golden/pom.xml names. `jvmOptions` override those of its start script. */
export function kafkaPeer(
  tools: JavaTools,
  jvmOptions: readonly string[] = [],
  configsOf: ConfigsOfNode = () => ({}),
): Peer {
  const version = /kafka-clients-([\d.]+)\.jar/.exec(tools.classPath)?.[1] ?? "?";
  const nodes = new Map<string, Node>();
  const nodeAt = (directory: string, { port = freePort(), tls, configs }: StartOptions): Node => {
    const controllerPort = freePort();
    const bootstrap = `127.0.0.1:${controllerPort}`;
    const secured = tls === undefined ? {} : { tls };
    return { id: 1, port, controllerPort, directory, nodes: 1, bootstrap, configs, ...secured };
  };
  return {
    name: "Kafka",
    version: `Apache Kafka ${version} (KRaft, combined)`,
    async prepare(directory, options = {}) {
      const node = nodeAt(directory, options);
      nodes.set(directory, node);
      await format(tools, await writeProperties(node), ["--standalone"]);
    },
    spawn(directory) {
      const node = nodes.get(directory);
      if (node === undefined) throw new Error(`${directory} was not prepared`);
      return start(tools, node, jvmOptions);
    },
    async spawnThree(directory, configs) {
      const ids = [1, 2, 3].map((id) => ({ id, port: freePort(), controllerPort: freePort() }));
      const bootstrap = ids.map(({ controllerPort }) => `127.0.0.1:${controllerPort}`).join(",");
      // KIP-853: the voters of a new cluster are named with directory ids, any that differ.
      const voters = ids.map(({ id, controllerPort }) =>
        `${id}@127.0.0.1:${controllerPort}:AAAAAAAAAAAAAAAAAAAA${id}A`
      ).join(",");
      const processes: PeerProcess[] = [];
      for (const each of ids) {
        const node = {
          ...each,
          directory: `${directory}/${each.id}`,
          nodes: 3,
          bootstrap,
          configs,
          configsOf,
        };
        await Deno.mkdir(directory, { recursive: true });
        await format(tools, await writeProperties(node), ["--initial-controllers", voters]);
        processes.push(start(tools, node, jvmOptions));
      }
      return processes;
    },
  };
}
