/** Runs an earlier release of Apache Kafka with ZooKeeper. */

import { smallBroker } from "../../../scripts/golden/real_kafka.ts";
import { freePort, untilListening } from "../../../scripts/testing/free_ports.ts";
import { mavenClassPath, smallJvm } from "../../../scripts/testing/java.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { eventually } from "../../harness/eventually.ts";
import { commandsFor } from "../../harness/mirror_commands.ts";
import { IS_LONG } from "../../harness/sample.ts";

const START_TIMEOUT_MS = 180_000;

/** Each release has a directory with its pom.xml. */
export const OLD_RELEASES = IS_LONG ? ["2.8", "3.9"] : ["2.8"];

/** With this protocol version, Kafka 3 also still writes the old message formats. */
export const WITHOUT_TOPIC_IDS = {
  "inter.broker.protocol.version": "2.7",
  "log.message.format.version": "2.7",
};

export interface OldKafka extends AsyncDisposable {
  readonly address: Address;
}

/** Starts ZooKeeper and one broker, and waits until the broker is part of its cluster. */
export async function startOldKafka(
  release: string,
  configs: Readonly<Record<string, string>> = {},
): Promise<OldKafka> {
  const classPath = await mavenClassPath(`${import.meta.dirname}/${release}/pom.xml`);
  if (classPath === null) throw new Error(`Maven cannot resolve Kafka ${release}`);
  const directory = temporaryDirectory();
  await using running = new AsyncDisposableStack();
  const start = async (main: string, port: number, properties: Record<string, string | number>) => {
    const file = `${directory}/${main}.properties`;
    Deno.writeTextFileSync(file, Object.entries(properties).map((entry) => entry.join("=")).join("\n"));
    const args = [...smallJvm(classPath, 384), main, file];
    const child = new Deno.Command("java", { args, stdin: "null", stdout: "null" }).spawn();
    running.defer(async () => {
      child.kill("SIGKILL");
      await child.status;
    });
    await untilListening(port, START_TIMEOUT_MS);
  };
  const clientPort = freePort();
  await start("org.apache.zookeeper.server.ZooKeeperServerMain", clientPort, {
    clientPort,
    "clientPortAddress": "127.0.0.1",
    "dataDir": `${directory}/zookeeper`,
    "admin.enableServer": "false",
    "forceSync": "no",
    "maxSessionTimeout": START_TIMEOUT_MS,
  });
  const address = { host: "127.0.0.1", port: freePort() };
  await start("kafka.Kafka", address.port, {
    ...smallBroker,
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "broker.id": 1,
    "listeners": `PLAINTEXT://${address.host}:${address.port}`,
    "log.dirs": `${directory}/kafka`,
    "log.cleaner.dedupe.buffer.size": 2 ** 21,
    "zookeeper.connect": `127.0.0.1:${clientPort}`,
    "zookeeper.session.timeout.ms": START_TIMEOUT_MS,
    ...configs,
  });
  await eventually(
    async () => void await commandsFor({ address }).done("topic create probe --dry-run"),
    START_TIMEOUT_MS,
  );
  const owned = running.move();
  return { address, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}
