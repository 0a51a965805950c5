/**
 * The image without a container: its defaults, and the scripts that compose files and Testcontainers run.
 * `deno task platforms` builds and runs the image itself.
 */

import assert from "node:assert/strict";
import { root, runProgram } from "../../../scripts/checks/check.ts";
import { loadSettings } from "../../../src/cli/shared/node/settings.ts";
import { brokerCommand } from "../../../src/cli/broker/command.ts";
import { parseOptions } from "../../../src/cli/parse.ts";
import type { BrokerOptions } from "../../../src/cli/shared/node/flags.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { configuredListeners } from "../../../src/node/listeners/listeners.ts";
import { warnOfOpenListeners } from "../../../src/node/listeners/client_listeners.ts";
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { CrashDisk } from "../../harness/crash_disk.ts";
import { sluiceProgram } from "../../harness/sluice_command.ts";
import { FakeProcess, platformWith } from "../../unit/cli/fake_process.ts";

interface Container {
  readonly mounts?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly words?: readonly string[];
}

async function settingsIn({ mounts = [], files, env, words = [] }: Container) {
  const disk = new CrashDisk();
  const all = {
    "/etc/sluice.properties": "log.dirs=/data\nlisteners=PLAINTEXT://0.0.0.0:9092\n" +
      "advertised.listeners=PLAINTEXT://localhost:9092\n",
    "/proc/self/mountinfo": ["/", "/tmp", "/data", ...mounts].map((path) => `1 0 8:1 /x ${path} rw\n`).join(
      "",
    ),
    ...files,
  };
  for (const [path, text] of Object.entries(all)) {
    disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
    await disk.writeFileAtomic(path, encodeUtf8(text));
  }
  const environment = { SLUICE_CONFIG: "/etc/sluice.properties", SLUICE_IMAGE: "/status", ...env };
  const context = {
    process: new FakeProcess({ args: [], environment }),
    platform: { ...platformWith(), disk },
    command: "sluice broker",
  };
  const { config, warnings } = await loadSettings(
    parseOptions(brokerCommand, words) as BrokerOptions,
    context,
  );
  return { data: config.get("log.dirs")!.join(), http: config.get("http.listen"), warnings, config };
}

Deno.test("image: data is stored in a volume mounted at a known Kafka image path, unless a directory is configured or /data has data", async () => {
  const mounts = ["/var/lib/kafka/data"];
  const cases: readonly (readonly [Container, string])[] = [
    [{}, "/data"],
    [{ mounts }, "/var/lib/kafka/data"],
    [{ mounts: ["/var/lib/kafka"] }, "/var/lib/kafka/data"],
    [{ mounts: ["/kafka"] }, "/kafka/kafka-logs"],
    [{ mounts: ["/bitnami"] }, "/bitnami/kafka/data"],
    [{ mounts: ["/bitnami/kafka"] }, "/bitnami/kafka/data"],
    [{ mounts: ["/tmp/kraft-combined-logs"] }, "/tmp/kraft-combined-logs"],
    [{ mounts: ["/etc/kafka/secrets", "/bitnami/kafka/config"] }, "/data"],
    [{ mounts, env: { KAFKA_LOG_DIRS: "/data" } }, "/data"],
    [{ env: { KAFKA_LOG_DIR: "/mine" } }, "/mine"],
    [{ mounts, words: ["--config", "/a.properties"], files: { "/a.properties": "log.dirs=/data" } }, "/data"],
  ];
  for (const [container, data] of cases) {
    assert.equal((await settingsIn(container)).data, data, JSON.stringify(container));
  }
  const upgraded = await settingsIn({ mounts, files: { "/data/meta.properties": "" } });
  assert.equal(upgraded.data, "/data");
  assert.match(upgraded.warnings.join(), /^\/var\/lib\/kafka\/data is not used, because \/data has the data/);
});

Deno.test("image: a server.properties file is loaded from the mount paths of the Apache and Bitnami Kafka images", async () => {
  const text = "listeners=SASL_PLAINTEXT://:9092\nlog.dirs=/mine";
  for (const folder of ["/bitnami/kafka/config", "/opt/bitnami/kafka/config", "/mnt/shared/config"]) {
    const { data, config } = await settingsIn({ files: { [`${folder}/server.properties`]: text } });
    assert.deepEqual([data, config.get("listeners")], ["/mine", ["SASL_PLAINTEXT://:9092"]]);
  }
  const files = { "/mnt/shared/config/server.properties": text, "/data/meta.properties": "" };
  const upgraded = await settingsIn({ files });
  assert.equal(upgraded.data, "/data");
  assert.match(upgraded.warnings.join(), /^\/mine is not used/);
});

Deno.test("image: with ZooKeeper-era variables, broker 1 starts without a warning, and a second broker warns that it runs alone", async () => {
  const env = {
    KAFKA_CFG_ZOOKEEPER_CONNECT: "zookeeper:2181",
    KAFKA_ENABLE_KRAFT: "no",
    KAFKA_BROKER_ID: "1",
  };
  const first = await settingsIn({ env });
  assert.deepEqual([first.config.statics.has("advertised.listeners"), first.warnings], [false, []]);
  assert.equal((await settingsIn({})).config.statics.has("advertised.listeners"), true);
  const second = { ...env, KAFKA_BROKER_ID: "2" };
  assert.match(
    (await settingsIn({ env: second })).warnings.join(),
    /this broker forms a single-node cluster/,
  );
  const voter = { ...second, KAFKA_CONTROLLER_QUORUM_VOTERS: "1@a:9093" };
  assert.deepEqual((await settingsIn({ env: voter })).warnings, []);
});

Deno.test("image: without KAFKA_ADVERTISED_LISTENERS, the address is derived from KAFKA_ADVERTISED_HOST_NAME and the port", async () => {
  const old = { KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181", KAFKA_ADVERTISED_HOST_NAME: "10.0.0.7" };
  const cases: readonly (readonly [Record<string, string>, string | undefined])[] = [
    [{ KAFKA_CFG_NODE_ID: "0", KAFKA_CFG_PROCESS_ROLES: "controller,broker" }, undefined],
    [old, "PLAINTEXT://10.0.0.7:9092"],
    [{ ...old, KAFKA_ADVERTISED_PORT: "19092" }, "PLAINTEXT://10.0.0.7:19092"],
    [{ ...old, KAFKA_LISTENERS: "PLAINTEXT://:9094" }, "PLAINTEXT://10.0.0.7:9094"],
    [{ ...old, KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka:9092" }, "PLAINTEXT://kafka:9092"],
  ];
  for (const [env, advertised] of cases) {
    const { config, warnings } = await settingsIn({ env });
    assert.deepEqual([config.statics.get("advertised.listeners")?.text, warnings], [advertised, []]);
  }
});

Deno.test("image: a container warns about plaintext only if it has credentials or a non-local address", () => {
  const warnings = (settings: Parameters<typeof BrokerConfig.of>[0], isContained = true) => {
    const config = BrokerConfig.of({ "listeners": "PLAINTEXT://:9092", ...settings });
    let count = 0;
    const logger = { ...silentLogger, warn: () => void count++ };
    warnOfOpenListeners(configuredListeners(config, "broker"), { logger, isContained });
    return count;
  };
  const named = (host: string) => warnings({ "advertised.listeners": `PLAINTEXT://${host}:9092` });
  assert.deepEqual(["localhost", "127.0.0.1", "kafka", "", "host.docker.internal"].map(named), [
    0,
    0,
    0,
    0,
    0,
  ]);
  assert.deepEqual(["10.0.0.7", "kafka.example"].map(named), [1, 1]);
  assert.deepEqual(
    [warnings({}), warnings({}, false), warnings({ listeners: "SASL_PLAINTEXT://:1" })],
    [0, 1, 1],
  );
});

Deno.test("image: HTTP listens on 0.0.0.0 only if the Kafka listeners are open without authentication, and otherwise on loopback", async () => {
  assert.equal((await settingsIn({})).http, "0.0.0.0:8080");
  assert.equal((await settingsIn({ words: ["--http", "off"] })).http, "off");
  const closed: readonly Container[] = [
    { env: { KAFKA_LISTENERS: "PLAINTEXT://:9091,SASL_PLAINTEXT://:9092" } },
    { words: ["--listen", "127.0.0.1:9092"] },
    { env: { SLUICE_HTTP_ALLOW_REMOTE: "false" } },
    { env: { SLUICE_HTTP_LOGIN: "true" } },
    { files: { "/proc/sys/net/core/netdev_max_backlog": "1000" } },
    { env: { SLUICE_IMAGE: "" } },
  ];
  for (const container of closed) {
    assert.equal((await settingsIn(container)).http, "127.0.0.1:8080", JSON.stringify(container));
  }
});

Deno.test("image: the health check script and the Kafka tool commands used in compose files succeed while the node runs", async () => {
  const folder = temporaryDirectory();
  const scripts = `${root}scripts/deploy/image`;
  Deno.writeTextFileSync(`${folder}/sluice`, `#!/bin/sh\nexec ${sluiceProgram().join(" ")} "$@"\n`, {
    mode: 0o755,
  });
  for (const name of ["kafka-topics.sh", "kafka-broker-api-versions", "kafka-cluster", "cub"]) {
    Deno.symlinkSync(`${scripts}/kafka-tool`, `${folder}/${name}`);
  }
  const variables = [`SLUICE_IMAGE=${folder}/status`, `PATH=${folder}:${Deno.env.get("PATH")}`];
  const run = (line: string) =>
    runProgram("env", [...variables, `${scripts}/entrypoint`, ...line.split(" ")]);
  const isHealthy = async () => (await run(`${scripts}/health`)).success;

  const topics = "KAFKA_CREATE_TOPICS=b:3:1:compact, wide:1:2,odd:x,c";
  await using broker = await startBroker({ prefix: ["env", ...variables, topics], http: "127.0.0.1:0" });
  const at = bootstrapOf(broker.address);
  const create =
    `kafka-topics.sh --create --if-not-exists --topic=a --partitions 2 --config retention.ms=5 --bootstrap-server PLAINTEXT://${at}`;
  assert.equal((await run(create)).success, true);
  assert.match(Deno.readTextFileSync(`${folder}/status`), /^http 127.0.0.1 \d+\n$/);
  assert.equal(await isHealthy(), true);
  const [described, listed, versions, cluster, ready, refused] = await Promise.all([
    run(`topic describe b -o json -b ${at}`),
    run(`kafka-topics.sh --bootstrap-server ${at} --list`),
    run(`kafka-broker-api-versions --bootstrap-server ${at}`),
    run(`kafka-cluster cluster-id --bootstrap-server ${at}`),
    run(`cub kafka-ready -b ${at} 1 60`),
    run("kafka-topics.sh --list --zookeeper zookeeper:2181"),
  ]);
  assert.deepEqual(
    [listed.output, versions.success, ready.success, refused.success],
    ["a\nb\nc", true, true, false],
  );
  assert.match(described.output, /compact/);
  assert.equal(JSON.parse(described.output)[0].partitions.length, 3);
  assert.deepEqual(broker.stderr.match(/(?<=KAFKA_CREATE_TOPICS.*entry\W+)\w+/g), ["wide", "odd"]);
  assert.match(cluster.output, /^Cluster ID: \S{22}$/);
  assert.match(refused.output, /--zookeeper is not supported/);

  broker.signal("SIGTERM");
  await broker.ended;
  assert.equal(await isHealthy(), false);
});
