/** Starts the clusters that serve the load of many small services. */

import { tmpdir } from "node:os";
import { addAcls } from "../../../src/client/admin/access/acls.ts";
import { setCredential } from "../../../src/client/admin/access/users.ts";
import { createMissingTopics } from "../../../src/client/admin/topics.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";
import { SCRAM_MECHANISMS } from "../../../src/common/security/sasl/scram/scram_keys.ts";
import { clientOf } from "../../../tests/harness/client.ts";
import { freePort } from "../../testing/free_ports.ts";
import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { startCluster, writeCertificates } from "../peers/cluster.ts";
import { UNSYNCED } from "../peers/sluice_peer.ts";
import { kafkaPeer } from "../peers/kafka_peer.ts";
import { spawnPeer, tlsConfigs } from "../peers/peer.ts";
import { untilBrokers } from "../peers/probe.ts";

const NODES = [0, 1, 2];
const PARTITIONS = 6;
const START_MS = 60_000;

/** Three running nodes. */
export interface Servers extends AsyncDisposable {
  readonly port: number;
  readonly pids: readonly number[];
  /** The port and the CA file of a listener with TLS and SCRAM, if there is one. */
  readonly secure?: { readonly port: number; readonly authority: string } | undefined;
}

export interface Setup {
  readonly services: number;
  /** Adds an authorizer, and a listener with TLS and SCRAM. The nodes talk to each other in plain text either way. */
  readonly isSecure?: boolean;
}

/** The listener for the secure variant. */
async function secureListener() {
  const directory = await Deno.makeTempDir({ prefix: "sluice-services-" });
  addEventListener("unload", () => Deno.removeSync(directory, { recursive: true }));
  const { authority, identity } = await writeCertificates(directory);
  const listener = {
    port: 0,
    authority,
    configsOf: (listeners: string) => ({
      ...tlsConfigs({ port: listener.port = freePort(), identity }, listeners),
      "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL",
      "sasl.enabled.mechanisms": "SCRAM-SHA-256",
      "listener.name.secure.scram-sha-256.sasl.jaas.config":
        "org.apache.kafka.common.security.scram.ScramLoginModule required;",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS",
    }),
  };
  return listener;
}

interface NodePorts {
  readonly client: number[];
  readonly peer: number[];
  readonly metrics: number[];
}

async function start(
  commandOf: (node: number, directory: string, ports: NodePorts) => string[],
  untilReady: (port: number) => Promise<unknown>,
): Promise<Servers> {
  await using stack = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "sluice-services-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const newPorts = () => NODES.map(() => freePort());
  const ports = { client: newPorts(), peer: newPorts(), metrics: newPorts() };
  const pids = NODES.map((node) => {
    const own = `${directory}/${node}`;
    Deno.mkdirSync(own);
    const process = spawnPeer(commandOf(node, own, ports), {
      port: ports.client[node]!,
      logFile: `${own}.log`,
    });
    stack.defer(() => process.kill());
    return process.pid;
  });
  for (const port of ports.client) await untilReady(port);
  const running = stack.move();
  return {
    port: ports.client[0]!,
    pids,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

/** Starts three nodes of Sluice, and creates the topics of the services. */
export async function startSluice(program: readonly string[], setup: Setup): Promise<Servers> {
  const secure = setup.isSecure ? await secureListener() : undefined;
  const listenAt = (address: string) =>
    secure === undefined
      ? ["--listen", address]
      : Object.entries(secure.configsOf(`PLAINTEXT://${address}`)).flatMap((
        pair,
      ) => ["--set", pair.join("=")]);
  const servers = await start((node, directory, { client, peer, metrics }) => [
    ...[...UNSYNCED, ...program, "broker", "--node-id", String(node + 1), "--data-dir", directory],
    ...[...listenAt(`127.0.0.1:${client[node]}`), "--http", `127.0.0.1:${metrics[node]}`],
    ...["--controllers", peer.map((port, at) => `${at + 1}@127.0.0.1:${port}`).join(",")],
  ], (port) => untilBrokers(port, NODES.length, START_MS));
  await createServices(servers.port, setup);
  return { ...servers, secure };
}

export async function startKafka(setup: Setup): Promise<Servers> {
  const tools = await kafkaTools();
  if (tools === null) throw new Error("Kafka needs a JDK, and Maven with access to its jars");
  const secure = setup.isSecure ? await secureListener() : undefined;
  const cluster = await startCluster(kafkaPeer(tools, [], secure?.configsOf), {
    nodes: 3,
    directory: tmpdir(),
  });
  const port = Number(cluster.bootstrap.split(":").at(-1));
  await createServices(port, setup);
  return { ...cluster, port, secure };
}

/** Creates the topic of each service, and its user, who may use that topic and the groups that are named after it. */
async function createServices(port: number, { services, isSecure }: Setup): Promise<void> {
  using cluster = clientOf([{ host: "127.0.0.1", port }]);
  const topics = Array.from({ length: services }, (_, service) => ({
    name: `service-${service}`,
    partitions: PARTITIONS,
    replicationFactor: NODES.length,
    configs: [["min.insync.replicas", "2"]] as const,
  }));
  await createMissingTopics(cluster, topics);
  if (!isSecure) return;
  for (const { name } of topics) {
    await setCredential(cluster, name, { mechanism: SCRAM_MECHANISMS[0]!, password: name, iterations: 4096 });
    const rule = {
      principal: `User:${name}`,
      host: "*",
      operation: AclOperation.ALL,
      permissionType: PermissionType.ALLOW,
    };
    const [failure] = (await addAcls(cluster, [
      { ...rule, resourceType: ResourceType.TOPIC, resourceName: name, patternType: PatternType.LITERAL },
      {
        ...rule,
        resourceType: ResourceType.GROUP,
        resourceName: `${name}-`,
        patternType: PatternType.PREFIXED,
      },
    ])).filter((error) => error !== null);
    if (failure !== undefined) throw failure;
  }
}
