import assert from "node:assert/strict";
import { UsageError } from "../../../../../src/common/core/errors.ts";
import { describeBroker } from "../../../../../src/common/config/changes/describe.ts";
import { withImageSecrets } from "../../../../../src/common/config/sources/image_secrets.ts";
import {
  type ConfigSources,
  environmentName,
  loadConfig,
} from "../../../../../src/common/config/sources/load.ts";
import { brokerTable } from "../../../../../src/common/config/table.ts";

async function refused(sources: ConfigSources): Promise<string> {
  try {
    await loadConfig(sources);
  } catch (error) {
    assert.ok(error instanceof UsageError, String(error));
    return error.message;
  }
  throw new Error("the settings were accepted");
}

const yaml = (text: string) => ({ file: { name: "sluice.yaml", content: text } });

Deno.test("flags override environment variables, which override the config file, which overrides the defaults", async () => {
  const { config } = await loadConfig({
    ...yaml("num.partitions: 2\nmax.connections: 20\nqueued.max.requests: 200\n"),
    environment: { SLUICE_NUM_PARTITIONS: "3", SLUICE_MAX_CONNECTIONS: "30", PATH: "/bin" },
    flags: [["num.partitions", "4"]],
  });
  assert.equal(config.get("num.partitions"), 4);
  assert.equal(config.get("max.connections"), 30);
  assert.equal(config.get("queued.max.requests"), 200);
  assert.equal(config.get("log.segment.bytes"), 1073741824);
  assert.equal(config.statics.get("num.partitions")?.origin, "flag");
  assert.equal(config.statics.get("max.connections")?.origin, "environment");
  assert.equal(config.statics.get("queued.max.requests")?.origin, "file");
});

Deno.test("log.retention.hours given as a flag overrides log.retention.ms from the config file", async () => {
  const { config } = await loadConfig({
    ...yaml("log.retention.ms: 1000\n"),
    flags: [["log.retention.hours", "2"]],
  });
  assert.equal(config.topic()["retention.ms"], 7_200_000);
});

Deno.test("a YAML config file accepts flat and nested names, lists, durations and sizes", async () => {
  const { config } = await loadConfig(yaml(`
log:
  segment.bytes: 10MiB
  retention:
    ms: 7d
log.cleanup.policy: [compact, delete]
log.flush.interval.messages: 9007199254740993
auto.create.topics.enable: false
broker.rack: 1
`));
  assert.equal(config.get("log.segment.bytes"), 10485760);
  assert.equal(config.get("log.retention.ms"), 604_800_000);
  assert.deepEqual(config.get("log.cleanup.policy"), ["compact", "delete"]);
  assert.equal(config.statics.get("log.flush.interval.messages")?.text, "9007199254740993");
  assert.equal(config.get("auto.create.topics.enable"), false);
  assert.equal(config.get("broker.rack"), "1");
});

Deno.test("an invalid config value is refused with an error that states the config name, the value and the valid range", async () => {
  assert.equal(
    await refused(yaml("log.segment.bytes: 10 apples")),
    'log.segment.bytes: "10 apples" is not a size; expected a whole number of bytes or a size such as 10MiB, ' +
      "from 1048576 up",
  );
  assert.equal(
    await refused({ flags: [["log.segment.bytes", "1KiB"]] }),
    'log.segment.bytes: "1KiB" is not allowed; expected a whole number of bytes or a size such as 10MiB, ' +
      "from 1048576 up",
  );
  assert.match(await refused({ flags: [["compression.type", "brotli"]] }), /expected one of .*zstd/);
  assert.match(
    await refused({ flags: [["log.roll.hours", "90m"]] }),
    /; expected .* 7d, from 1 up/,
  );
  assert.match(await refused({ flags: [["compression.gzip.level", "0"]] }), /from 1 to 9, or -1$/);
});

Deno.test("a loaded password config is usable, but its value does not appear in the broker's described configs (KIP-226)", async () => {
  const { config } = await loadConfig({ flags: [["ssl.key.password", "hunter2"]] });
  assert.equal(config.get("ssl.key.password"), "hunter2");
  assert.doesNotMatch(JSON.stringify(describeBroker(config)), /hunter2/);
});

Deno.test("all invalid settings in a config file are reported in one error, with a suggestion for a misspelled name", async () => {
  const message = await refused(yaml("log.segment.byte: 5\nnum.partitions: x\nretention.ms: 5\nzzzz: 1\n"));
  assert.deepEqual(message.split("\n").map((line) => line.replace(/ is not a whole.*/, "")), [
    "log.segment.byte: unknown config; did you mean log.segment.bytes?",
    'num.partitions: "x"',
    "retention.ms is a topic config; to set its default for all topics, use log.retention.ms",
    "zzzz: unknown config",
  ]);
});

Deno.test("a config file with 5,000 unknown names is refused within 5 s, with one error line per name", async () => {
  const names = Array.from({ length: 5_000 }, (_, index) => `log.some.setting.${index}`);
  const startMs = performance.now();
  const message = await refused(yaml(names.map((name) => `${name}: 1\n`).join("")));
  assert.equal(message.split("\n").length, names.length);
  assert.ok(performance.now() - startMs < 5_000, `${performance.now() - startMs} ms`);
});

Deno.test("an unknown SLUICE_ environment variable causes a warning, unless it is a Kubernetes service or client variable", async () => {
  const { warnings } = await loadConfig({
    environment: {
      SLUICE_COLOUR: "1",
      SLUICE_SERVICE_HOST: "10.0.0.1",
      SLUICE_PORT_9092_TCP_ADDR: "10.0.0.1",
      SLUICE_PORT: "tcp://10.0.0.1:9092",
      SLUICE_BOOTSTRAP: "a:1",
      // Of the commands that a container runs beside its broker.
      SLUICE_PASSWORD: "secret",
      SLUICE_REGISTRY: "http://a:8081",
      SLUICE_CONTEXT: "work",
    },
  });
  assert.deepEqual(warnings, [
    "environment variable SLUICE_COLOUR: unknown config",
  ]);
});

Deno.test("every broker config maps to a distinct environment variable name", () => {
  const names = Object.keys(brokerTable);
  assert.equal(new Set(names.map(environmentName)).size, names.length);
});

Deno.test("a Kafka server.properties is read, and unknown names only cause warnings", async () => {
  const text = String.raw`
# The node
process.roles=broker,controller
node.id = 7
log.dirs:/var/lib/kafka\
    ,/data
advertised.listeners PLAINTEXT://h\u006fst:9092
rsm.config.bucket=b
`;
  const { config, warnings } = await loadConfig({ file: { name: "server.properties", content: text } });
  assert.deepEqual(config.get("process.roles"), ["broker", "controller"]);
  assert.equal(config.get("node.id"), 7);
  assert.deepEqual(config.get("log.dirs"), ["/var/lib/kafka", "/data"]);
  assert.deepEqual(config.get("advertised.listeners"), ["PLAINTEXT://host:9092"]);
  assert.deepEqual(warnings, ["rsm.config.bucket: unknown config"]);
});

Deno.test("config variables in server.properties are resolved as by Kafka's built-in config providers (KIP-421)", async () => {
  const files: Readonly<Record<string, string>> = {
    "/run/kafka.properties": "password=a=b$&\n",
    "/run/secrets/rack": "r1\n",
  };
  const provider = (name: string, type: string) =>
    `config.providers.${name}.class=org.apache.kafka.common.config.provider.${type}ConfigProvider\n`;
  const load = (content: string) => ({
    file: { name: "server.properties", content: "config.providers=env, file,dir,vault\n" + content },
    environment: { PLACE: "/data" },
    readFile: (path: string) => new TextEncoder().encode(files[path]),
  });
  const { config, warnings } = await loadConfig(load(
    provider("env", "EnvVar") + provider("file", "File") + provider("dir", "Directory") +
      "log.dirs=${env:PLACE}/1,${env:PLACE}/2\nbroker.rack=${dir:/run/secrets:rack}\n" +
      "ssl.key.password=${file:/run/kafka.properties:password}\ncluster.id=${other:x}\n",
  ));
  assert.deepEqual(config.get("log.dirs"), ["/data/1", "/data/2"]);
  assert.deepEqual([config.get("broker.rack"), config.get("ssl.key.password")], ["r1", "a=b$&"]);
  assert.deepEqual([config.get("cluster.id"), warnings], ["${other:x}", []]);
  assert.match(
    await refused(load(provider("env", "EnvVar") + "log.dirs=${env:NOWHERE}\n")),
    /^log\.dirs: the config provider has no value for \$\{env:NOWHERE\}$/,
  );
  assert.match(
    await refused(load("config.providers.vault.class=com.example.Vault\nlog.dirs=${vault:a:b}\n")),
    /^config\.providers\.vault\.class: unsupported config provider class "com\.example\.Vault" \(used by log\.dirs\)/,
  );
  const unused = "config.providers.vault.class=com.example.Vault\nconfluent.license=${vault:a:b}\n";
  assert.equal((await loadConfig(load(unused))).config.statics.get("confluent.license"), undefined);
});

Deno.test("a YAML config file with a syntax error, a non-map root, a duplicate name or a nested list entry is refused", async () => {
  assert.match(await refused(yaml("a: [1\nb: 2")), /^config file sluice\.yaml: .* at line \d+/);
  assert.match(await refused(yaml("- a\n- b")), /expected a map/);
  assert.match(await refused(yaml("num.partitions: 1\nnum: {partitions: 2}")), /num\.partitions: set twice/);
  assert.match(await refused(yaml("log.dirs: [{a: 1}]")), /log\.dirs: a list .* only strings/);
});

Deno.test("a config file that contains only a comment sets no config", async () => {
  assert.equal((await loadConfig(yaml("# nothing\n"))).config.statics.size, 0);
});

Deno.test("a per-listener config is stored under its full name", async () => {
  const { config } = await loadConfig({ flags: [["listener.name.tls.ssl.keystore.location", "/k"]] });
  assert.equal(config.statics.get("listener.name.tls.ssl.keystore.location")?.text, "/k");
});

Deno.test("properties, YAML and JSON config files are recognized by content, and properties may be UTF-8, UTF-16 or ISO 8859-1", async () => {
  const text = "# Größe\r\n\r\nnode.id=7\r\nnum.partitions=3\r\n";
  const bytes = new TextEncoder().encode(text);
  const utf16 = new Uint8Array([...text].flatMap((letter) => [letter.charCodeAt(0), 0]));
  const contents = {
    "UTF-8": bytes,
    "UTF-8 with a mark": new Uint8Array([0xef, 0xbb, 0xbf, ...bytes]),
    "UTF-16": new Uint8Array([0xff, 0xfe, ...utf16]),
    "UTF-16, high bytes first": new Uint8Array([
      0xfe,
      0xff,
      ...[...text].flatMap((c) => [0, c.charCodeAt(0)]),
    ]),
    "ISO 8859-1": new Uint8Array([...text].map((letter) => letter.charCodeAt(0))),
    "YAML": new TextEncoder().encode("node.id: 7\nnum: {partitions: 3}\n"),
    "JSON": new TextEncoder().encode('{"node.id": 7, "num.partitions": "3"}'),
  };
  await assert.rejects(loadConfig({ file: { name: "a.conf", content: utf16 } }), /a.conf .* byte-order mark/);
  for (const [encoding, content] of Object.entries(contents)) {
    for (const name of ["server.properties", "kafka.conf", "sluice.yaml"]) {
      const { config } = await loadConfig({ file: { name, content } });
      assert.deepEqual(
        [config.get("node.id"), config.get("num.partitions")],
        [7, 3],
        `${encoding} in ${name}`,
      );
    }
  }
});

Deno.test("KAFKA_* variables of Kafka's Docker images override the config file, and SLUICE_* variables override both", async () => {
  const { config, notes, warnings } = await loadConfig({
    file: { name: "server.properties", content: "node.id=1\nnum.partitions=2\nlog.retention.ms=5\n" },
    environment: {
      KAFKA_NODE_ID: "4",
      KAFKA_LISTENERS: "PLAINTEXT://:9092,OUT_SIDE://:9094",
      KAFKA_LOG_RETENTION_HOURS: "2",
      KAFKA_LISTENER_NAME_OUT__SIDE_SSL_KEYSTORE_LOCATION: "/k",
      KAFKA_CFG_NUM_PARTITIONS: "8",
      SLUICE_NUM_PARTITIONS: "9",
      CLUSTER_ID: "5L6g3nShT-eMCtK--X86sw",
      KAFKA_HEAP_OPTS: "-Xmx1G",
      KAFKA_PORT_9092_TCP: "tcp://10.0.0.1:9092",
      KAFKA_BROKERS: "a:9092",
    },
  });
  assert.equal(config.get("node.id"), 4);
  assert.equal(config.get("num.partitions"), 9);
  assert.equal(config.topic()["retention.ms"], 7_200_000);
  assert.deepEqual(config.get("listeners"), ["PLAINTEXT://:9092", "OUT_SIDE://:9094"]);
  assert.equal(config.get("cluster.id"), "5L6g3nShT-eMCtK--X86sw");
  assert.equal(config.statics.get("listener.name.out_side.ssl.keystore.location")?.text, "/k");
  assert.match(notes.join("\n"), /KAFKA_NODE_ID.*KAFKA_CFG_NUM_PARTITIONS, CLUSTER_ID/);
  assert.deepEqual(warnings, ["environment: ignored unknown configs: KAFKA_BROKERS"]);
});

Deno.test("the key store file name and password file variables of Kafka's Docker images are resolved from /etc/kafka/secrets", () => {
  const files: Readonly<Record<string, string>> = { creds: "pass word\n", key_creds: "\ufeffkey\r\n" };
  const readFile = (path: string) => new TextEncoder().encode(files[path.replace("/etc/kafka/secrets/", "")]);
  const environment = {
    KAFKA_SSL_KEYSTORE_FILENAME: "broker.jks",
    KAFKA_SSL_KEYSTORE_CREDENTIALS: "creds",
    KAFKA_SSL_KEY_CREDENTIALS: "key_creds",
    KAFKA_SSL_TRUSTSTORE_FILENAME: "",
    OTHER: "kept",
  };
  assert.deepEqual(withImageSecrets(environment, { readFile }), {
    KAFKA_SSL_KEYSTORE_LOCATION: "/etc/kafka/secrets/broker.jks",
    KAFKA_SSL_KEYSTORE_PASSWORD: "pass word",
    KAFKA_SSL_KEY_PASSWORD: "key",
    KAFKA_SSL_TRUSTSTORE_FILENAME: "",
    OTHER: "kept",
  });
});

Deno.test("if KAFKA_ADVERTISED_LISTENERS is set without listeners, the node listens on the advertised ports", async () => {
  const environment = { KAFKA_ADVERTISED_LISTENERS: "IN://kafka:29092,OUT://localhost:9092" };
  const { config } = await loadConfig({ environment });
  assert.deepEqual(config.get("listeners"), ["IN://0.0.0.0:29092", "OUT://0.0.0.0:9092"]);
  const file = { name: "server.properties", content: "listeners=IN://:9092,OUT://:9094\n" };
  const { config: withFile } = await loadConfig({ file, environment });
  assert.deepEqual(withFile.get("listeners"), ["IN://:9092", "OUT://:9094"]);
});

Deno.test("the Docker image's defaults file has the lowest priority, and its advertised.listeners is dropped if listeners is overridden", async () => {
  const content =
    "log.dirs=/data\nlisteners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://localhost:9092\n";
  const defaults = { name: "/etc/sluice.properties", content };
  const { config } = await loadConfig({ defaults, environment: { KAFKA_LISTENERS: "IN://:9092" } });
  assert.deepEqual([config.get("log.dirs"), config.get("advertised.listeners")], [["/data"], null]);
  assert.deepEqual((await loadConfig({ defaults })).config.get("advertised.listeners"), [
    "PLAINTEXT://localhost:9092",
  ]);
});

Deno.test("broker.id is accepted as an alias of node.id, and a file that gives them different values is refused", async () => {
  const file = (content: string) => ({ file: { name: "server.properties", content } });
  assert.equal((await loadConfig(file("broker.id=3"))).config.get("node.id"), 3);
  assert.equal(
    (await loadConfig({ ...file("broker.id=3"), flags: [["node.id", "4"]] })).config.get("node.id"),
    4,
  );
  assert.match(await refused(file("broker.id=3\nnode.id=4")), /broker\.id: "3" differs from node\.id "4"/);
});

Deno.test("a config file with zookeeper.connect is refused with instructions for migrating to KRaft", async () => {
  const content = "broker.id=0\nzookeeper.connect=localhost:2181\n";
  assert.match(
    await refused({ file: { name: "server.properties", content } }),
    /zookeeper\.connect.*Kafka 3\.9/,
  );
});

Deno.test("environment variables from the manual and from Kafka's start scripts cause no unknown config warning", async () => {
  const manual = new URL("../../../../../src/manual/", import.meta.url);
  const named = [...Deno.readDirSync(manual)].filter(({ name }) => name.endsWith(".md"))
    .flatMap(({ name }) => Deno.readTextFileSync(new URL(name, manual)).match(/\bSLUICE_\w+/g) ?? []);
  const configs = new Set(Object.keys(brokerTable).map(environmentName));
  const ofScripts = [
    "HEAP_OPTS",
    "JVM_PERFORMANCE_OPTS",
    "GC_LOG_OPTS",
    "LOG4J_OPTS",
    "JMX_OPTS",
    "DEBUG",
    "HOME",
    "CONF_DIR",
  ];
  const names = [
    "SLUICE_STATE_DIR",
    ...named.filter((name) => !configs.has(name)),
    ...ofScripts.map((name) => `KAFKA_${name}`),
  ];
  const { warnings } = await loadConfig({
    environment: Object.fromEntries(names.map((name) => [name, "x"])),
  });
  assert.deepEqual(warnings, []);
});

Deno.test("a broker without remote storage reads AWS_REGION only if mirror.credential.sources includes aws", async () => {
  for (const [sources, region] of [["files", null], ["files,aws", "eu-west-1"]] as const) {
    const { config, warnings } = await loadConfig({
      environment: {
        SLUICE_MIRROR_CREDENTIAL_SOURCES: sources,
        AWS_REGION: "eu-west-1",
        AWS_EC2_METADATA_DISABLED: "true",
      },
    });
    assert.deepEqual([config.get("remote.storage.region"), warnings], [region, []]);
  }
});

Deno.test("config provider variables are resolved in the rsm.config.* settings of Aiven's tiered storage plugin", async () => {
  const content = [
    "config.providers=env",
    "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    "rsm.config.storage.aws.secret.access.key=${env:SECRET}",
  ].join("\n");
  const { config } = await loadConfig({
    file: { name: "server.properties", content },
    environment: { SECRET: "s3" },
  });
  assert.equal(config.get("remote.storage.secret.access.key"), "s3");
});

Deno.test("the flag log.flush.scheduler.interval.ms does not override log.flush.interval.ms from the config file", async () => {
  const { config } = await loadConfig({
    ...yaml("log.flush.interval.ms: 1000\n"),
    flags: [["log.flush.scheduler.interval.ms", "60000"]],
  });
  assert.equal(config.topic()["flush.ms"], 1000);
});

Deno.test("rebalance.throttle.bytes.per.second accepts a size with a unit, such as 5MiB", async () => {
  const { config } = await loadConfig({ flags: [["rebalance.throttle.bytes.per.second", "5MiB"]] });
  assert.equal(config.get("rebalance.throttle.bytes.per.second"), 5_242_880);
});

Deno.test("in YAML, a string config keeps text such as 007 unchanged, and numeric and boolean configs use YAML's parsing", async () => {
  const { config } = await loadConfig(yaml(
    "ssl: { keystore.password: 007123, key.password: 1e3 }\nbroker.rack: 007\nlog.dirs: [01, 1.10]\n" +
      "num.partitions: 0x10\nauto.create.topics.enable: False\n",
  ));
  assert.deepEqual(
    (["ssl.keystore.password", "ssl.key.password", "broker.rack", "log.dirs"] as const).map((name) =>
      config.get(name)
    ),
    ["007123", "1e3", "007", ["01", "1.10"]],
  );
  assert.deepEqual([config.get("num.partitions"), config.get("auto.create.topics.enable")], [16, false]);
});

Deno.test("a misspelled config is refused in every source, also after many unknown names", async () => {
  const others = Array.from({ length: 30 }, (_, index) => `plugin.option.${index}=1\n`).join("");
  const fileOf = (line: string) => ({ name: "server.properties", content: others + line });
  for (const name of ["log.retention.hour", "LOG_RETENTION_HOURS", "log.retention-hours"]) {
    await assert.rejects(loadConfig({ file: fileOf(`${name}=8760`) }), {
      message: `${name}: unknown config; did you mean log.retention.hours?`,
    });
  }
  await assert.rejects(
    loadConfig({ file: fileOf("retention.ms=-1") }),
    /is a topic config.* log.retention.ms/,
  );
  for (const prefix of ["SLUICE_", "KAFKA_", "KAFKA_CFG_"]) {
    const variable = `${prefix}LOG_RETENTION_HOUR`;
    await assert.rejects(loadConfig({ environment: { [variable]: "8760" } }), {
      message: `environment variable ${variable}: unknown config; did you mean ${variable}S?`,
    });
  }
});

Deno.test("configs that Kafka has removed, and the variables of applications, are not taken for misspellings", async () => {
  const content = "zookeeper.session.timeout.ms=1\nlog.message.timestamp.difference.max.ms=1";
  const environment = { KAFKA_RETENTION_MS: "1", KAFKA_BOOTSTRAP_SERVERS: "a:1", KAFKA_GROUP_ID: "g" };
  const { warnings } = await loadConfig({ file: { name: "server.properties", content }, environment });
  assert.equal(warnings.length, 3);
});
