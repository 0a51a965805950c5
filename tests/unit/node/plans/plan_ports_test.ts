/** Every input about security goes into the plan of a port, or stops the start with a message that names it. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { loadConfig } from "../../../../src/common/config/sources/load.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { UsageError } from "../../../../src/common/core/errors.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { CurrentPlans } from "../../../../src/node/plans/current_plans.ts";
import { planPorts } from "../../../../src/node/plans/plan_ports.ts";
import { portRows } from "../../../../src/node/plans/plan_table.ts";
import { bunTls, denoTls, systemTls } from "../../../../src/common/platform/adapters/network/system_tls.ts";

const MAP = "listener.security.protocol.map";
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
const AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const SASL = "listeners=SASL_PLAINTEXT://127.0.0.1:9092";
const MUTUAL_TLS = [
  "listeners=SSL://127.0.0.1:9092",
  "ssl.client.auth=required",
  "ssl.truststore.location=ca.pem",
];
const OWN = "listener.name.sasl_plaintext.";
const WITH_JAAS_FILE = { KAFKA_OPTS: "-Djava.security.auth.login.config=/jaas.conf" };

interface Inputs {
  readonly lines?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string>>;
}

async function plansOf({ lines = [], environment = {}, files = {} }: Inputs, runtime = systemTls) {
  const { config, others } = await loadConfig({
    file: { name: "server.properties", content: lines.join("\n") },
    environment,
    exists: (path) => path in files,
    readFile(path) {
      if (!(path in files)) throw new Error("no such file");
      return encodeUtf8(files[path]!);
    },
  });
  return planPorts(config, { others, runtime });
}

async function refusalOf(inputs: Inputs, runtime = systemTls): Promise<string> {
  const error = await plansOf(inputs, runtime).then(() => "accepted", (error) => error);
  assert(error instanceof UsageError, String(error));
  return error.message;
}

/** Inputs that the operator may give up, by the name under which they are refused. */
const unsupported: readonly (readonly [name: string, inputs: Inputs])[] = [
  ...[
    "create.topic.policy.class.name",
    "alter.config.policy.class.name",
    "client.quota.callback.class",
    "principal.builder.class",
    "security.providers",
    "ssl.engine.factory.class",
    "ssl.provider",
    "ssl.trustmanager.algorithm",
    "sasl.login.class",
    "sasl.oauthbearer.jwt.validator.class",
    "sasl.server.callback.handler.class",
    `${OWN}plain.sasl.server.callback.handler.class`,
  ].map((name) => [name, { lines: [SASL, `${name}=com.example.Guard`] }] as const),
  ...[
    "ssl.client.aut",
    "SSL_CLIENT_AUTH",
    "kafka.ssl.client.auth",
    "ssl.crl.location",
    "authorizer.classname",
    "listener.name.ssl.client.auth",
  ]
    .map((name) => [name, { lines: [`${name}=required`] }] as const),
  ["security.protocol", { lines: ["security.protocol=SASL_SSL"] }],
  ["KAFKA_AUTHORIZER_CLASS_NAM", { environment: { KAFKA_AUTHORIZER_CLASS_NAM: "x" } }],
  ["SLUICE_HTTP_LOGN", { environment: { SLUICE_HTTP_LOGN: "true" } }],
  ["SLUICE_LISTENER_NAME_SSL_SSL_CLIENT_AUTH", {
    lines: MUTUAL_TLS,
    environment: { SLUICE_LISTENER_NAME_SSL_SSL_CLIENT_AUTH: "required" },
  }],
  ...[
    "listener.ssl.ssl.client.auth",
    "listeners.name.ssl.ssl.client.auth",
    "listener.name.outside.ssl.client.auth",
    "listener.name.sasl_ssl.ssl.client.auth",
    "listener.name.ssl.plain.ssl.client.auth",
  ]
    .map((name) => [name, { lines: [...MUTUAL_TLS, `${name}=required`] }] as const),
  ["listener.name.ssl.super.users", { lines: [...MUTUAL_TLS, "listener.name.ssl.super.users=User:a"] }],
  ["javax.net.ssl.trustStore", {
    lines: MUTUAL_TLS.slice(0, 2),
    environment: { KAFKA_OPTS: "-Djavax.net.ssl.trustStore=a" },
  }],
  ...["com.sun.net.ssl.checkRevocation", "jdk.tls.disabledAlgorithms"]
    .map((name) =>
      [name, { lines: MUTUAL_TLS, environment: { KAFKA_OPTS: `-Xmx1G -D${name}=true` } }] as const
    ),
  ["KAFKA_LISTENER_NAME_TLS_HOST_SSL_CLIENT_AUTH", {
    lines: ["listeners=TLS_HOST://:1", `${MAP}=TLS_HOST:SSL`],
    environment: { KAFKA_LISTENER_NAME_TLS_HOST_SSL_CLIENT_AUTH: "required" },
  }],
  ["ocsp.enable", {
    lines: MUTUAL_TLS,
    environment: { JAVA_TOOL_OPTIONS: "-Docsp.enable=true -Djavax.net.ssl.trustStore=company.jks" },
  }],
  ["ssl.keystore.password", { lines: [...MUTUAL_TLS, "ssl.keystore.password=${vault:kafka:store}"] }],
  ["ssl.keystore.password", { lines: [...MUTUAL_TLS, "ssl.keystore.password=${STORE_PASSWORD}"] }],
  ...[`${PLAIN} users_a="b";`, 'com.example.PlainLoginModule required user_a="b";']
    .map((entry) =>
      [`${OWN}plain.sasl.jaas.config`, {
        lines: [SASL, "sasl.enabled.mechanisms=PLAIN", `${OWN}plain.sasl.jaas.config=${entry}`],
      }] as const
    ),
  ...[
    {},
    { "/jaas.conf": `KafkaServer { ${PLAIN} user_a="secret" };` },
    { "/jaas.conf": `KafkaClient { ${PLAIN} user_a="secret"; };` },
    { "/jaas.conf": "KafkaServer { com.example.LdapLoginModule required; };" },
    { "/jaas.conf": `KafkaServer { ${PLAIN} user_a="\${not.set}"; };` },
    {
      "/jaas.conf":
        `KafkaServer { ${PLAIN} user_a="secret"; }; SASL_PLAINTEXT.KafkaServer { ${PLAIN} user_b="secret"; };`,
    },
  ].map((files) =>
    ["java.security.auth.login.config", {
      lines: [SASL, "sasl.enabled.mechanisms=PLAIN"],
      environment: WITH_JAAS_FILE,
      files,
    }] as const
  ),
];

for (const [name, inputs] of unsupported) {
  Deno.test(`an unsupported input stops the start until it is listed as ignored: ${JSON.stringify(inputs)}`, async () => {
    const message = await refusalOf(inputs);
    assert(message.startsWith(`${name}: `) && message.endsWith(`security.ignored.inputs=${name}`), message);
    assert.doesNotMatch(message, /"secret"/);
    const { ignored } = await plansOf({
      ...inputs,
      lines: [...inputs.lines ?? [], `security.ignored.inputs=${name}`],
    });
    assert.deepEqual([...new Set(ignored.map((one) => one.name))], [name]);
  });
}

const oauth = (...lines: readonly string[]) => [SASL, "sasl.enabled.mechanisms=OAUTHBEARER", ...lines];
const validator = `${OWN}oauthbearer.sasl.server.callback.handler.class`;

const mistakes: readonly (readonly [lines: readonly string[], problem: RegExp])[] = [
  [
    ["listeners=OTU://:9092,TUO://:9093", `${MAP}=OUT:SSL`],
    /^listeners: "OTU:.* has no security protocol.*\nlisteners: "TUO/,
  ],
  [["listeners=OUT://:9092", "ssl.keystore.location=a.pem"], /"OUT:.* has no security protocol/],
  [["listeners=SASL-SSL://:9092"], /"SASL-SSL:.* has no security protocol/],
  [["listeners=SSL://:9092,CONTROLLER://:9093"], /"CONTROLLER:.* has no security protocol/],
  [[`${MAP}=OUT:TLS`], /"OUT:TLS" is not allowed; expected NAME:PROTOCOL/],
  [["authorizer.class.name=com.example.Authorizer"], /"com\.example\.Authorizer" .*StandardAuthorizer/],
  [["security.inter.broker.protocol=SSL"], /is "SSL", but .* PLAINTEXT uses PLAINTEXT/],
  [["listeners=SSL://:1", "security.inter.broker.protocol=SASL_SSL"], /listener SSL uses SSL/],
  [[...MUTUAL_TLS, "listener.name.SSL.ssl.client.auth=none"], /Kafka would use ssl\.client\.auth instead/],
  [[...MUTUAL_TLS, "ssl.principal.mapping.rules=RULE:[a-z&&[^b]]/x/"], /"&&" is not supported/],
  [[SASL, "sasl.kerberos.service.name=kafka"], /would offer SCRAM and ignore sasl\.kerberos/],
  [[SASL, `${OWN}plain.sasl.jaas.config=${PLAIN} user_a="b";`], /would offer SCRAM and ignore .*plain/],
  [["listener.name.http.ssl.client.auth=required"], /HTTP has no TLS/],
  [oauth("sasl.oauthbearer.jwks.endpoint.url=htps://id.example"), /invalid URL "htps:/],
  [oauth(), /cannot get the keys/],
  [oauth(`sasl.jaas.config=${OAUTH};`, `${MAP}=CONTROLLER:SASL_PLAINTEXT`), /cannot get the keys/],
  [oauth(`${OWN}sasl.jaas.config=${PLAIN};`), /cannot get the keys/],
  [
    oauth(`${OWN}oauthbearer.sasl.jaas.config=${OAUTH} oauth.jwks.endpoint.uri="x";`),
    /would bypass the JAAS option/,
  ],
  [
    oauth(`${OWN}oauthbearer.sasl.jaas.config=${OAUTH};`, "sasl.oauthbearer.expected.issuer=a"),
    /would bypass .*issuer/,
  ],
  [
    oauth(
      `${OWN}oauthbearer.sasl.jaas.config=${OAUTH};`,
      `${validator}=com.example.Validator`,
      `security.ignored.inputs=${validator}`,
    ),
    /would bypass .*handler/,
  ],
];

for (const [lines, problem] of mistakes) {
  Deno.test(`a mistake stops the start, and cannot be ignored: ${lines.join(" ")}`, async () => {
    const message = await refusalOf({ lines });
    assert.match(message, problem);
    assert.doesNotMatch(message, /To accept the loss/);
  });
}

const accepted: readonly Inputs[] = [
  { lines: ["listeners=IN://:9092,OUT://:9094"] },
  { lines: ["listeners=SSL://:9092", `${MAP}=SSL:PLAINTEXT`] },
  {
    lines: [
      "listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
      `${MAP}=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL`,
    ],
  },
  { lines: ["ssl.keystore.location=/etc/kafka/server.jks", "sasl.enabled.mechanisms=PLAIN"] },
  { lines: ["listeners=PLAINTEXT://:1,SSL://:2", "security.inter.broker.protocol=SSL"] },
  { lines: ["security.inter.broker.protocol=SSL", "process.roles=controller"] },
  {
    lines: [
      SASL,
      "security.protocol=SASL_PLAINTEXT",
      "confluent.metrics.reporter.sasl.mechanism=PLAIN",
      "zookeeper.set.acl=true",
    ],
  },
  {
    lines: [
      ...MUTUAL_TLS,
      "ssl.secure.random.implementation=SHA1PRNG",
      "ssl.engine.factory.class=org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
    ],
  },
  { lines: [...MUTUAL_TLS, `${MAP}=SSL:SSL,LATER:SSL`, "listener.name.later.ssl.client.auth=none"] },
  {
    lines: MUTUAL_TLS,
    environment: { KAFKA_OPTS: "-Dcom.sun.net.ssl.checkRevocation=false -Djavax.net.ssl.trustStore=a" },
  },
  // The shell of a developer who also uses another cluster.
  {
    environment: {
      KAFKA_SASL_USERNAME: "me",
      KAFKA_SECURITY_PROTOCOL: "SASL_SSL",
      KAFKA_OPTS: `-Djavax.net.ssl.trustStore=a ${WITH_JAAS_FILE.KAFKA_OPTS}`,
    },
  },
];

for (const inputs of accepted) {
  Deno.test(`inputs that lose no protection are accepted: ${JSON.stringify(inputs)}`, async () => {
    assert.deepEqual((await plansOf(inputs)).ignored, []);
  });
}

Deno.test("ssl.cipher.suites is refused on a runtime that would offer other suites too", async () => {
  const inputs = (suites: string) => ({ lines: [...MUTUAL_TLS, `ssl.cipher.suites=${suites}`] });
  const [newer, older] = [inputs("TLS_AES_256_GCM_SHA384"), inputs("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384")];
  assert.match(
    await refusalOf(newer, bunTls),
    /^ssl\.cipher\.suites: .* cannot turn off TLS_AES_128_GCM_SHA256/,
  );
  assert.match(await refusalOf(older, denoTls), /in TLSv1\.2/);
  await plansOf(newer, systemTls);
  await plansOf(older, bunTls);
  await plansOf(
    inputs("TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256"),
    denoTls,
  );
});

Deno.test("config providers resolve variables in the environment, and JAAS files take system properties", async () => {
  const passwordOf = async (inputs: Inputs) =>
    (await plansOf({ lines: [SASL, "sasl.enabled.mechanisms=PLAIN"], ...inputs })).listeners[0]!.sasl!
      .plainUsers!.options.get("user_a");
  const environment = {
    KAFKA_CONFIG_PROVIDERS: "file",
    KAFKA_CONFIG_PROVIDERS_FILE_CLASS: "org.apache.kafka.common.config.provider.FileConfigProvider",
    KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} user_a="\${file:/secrets:a}";`,
  };
  assert.equal(await passwordOf({ environment, files: { "/secrets": "a=one" } }), "one");
  const limitedTo = (paths: string) =>
    passwordOf({
      environment: { ...environment, KAFKA_CONFIG_PROVIDERS_FILE_PARAM_ALLOWED_PATHS: paths },
      files: { "/secrets": "a=one" },
    });
  assert.equal(await limitedTo("/etc, /secrets"), "one");
  await assert.rejects(limitedTo("/secret"), /allowed\.paths does not allow/);
  const files = { "/jaas.conf": `KafkaServer { ${PLAIN} user_a="\${password}"; };` };
  assert.equal(
    await passwordOf({ environment: { KAFKA_OPTS: `${WITH_JAAS_FILE.KAFKA_OPTS} -Dpassword=two` }, files }),
    "two",
  );
});

Deno.test("with the variables of Bitnami's image, TLS requires a client certificate wherever the key store is", async () => {
  const environment = {
    KAFKA_CFG_LISTENERS: "SSL://:9092",
    KAFKA_CFG_SSL_KEYSTORE_LOCATION: "/own/node.jks",
  };
  const clientAuthOf = async (more = {}) =>
    (await plansOf({ environment: { ...environment, ...more } })).listeners[0]!.tls!.clientAuth;
  assert.deepEqual(
    [await clientAuthOf(), await clientAuthOf({ KAFKA_TLS_CLIENT_AUTH: "none" })],
    ["required", "none"],
  );
});

Deno.test("super.users may be a YAML list, also of subjects with commas", async () => {
  const content = `${AUTHORIZER.replace("=", ": ")}\nsuper.users: ["User:CN=a,O=b", User:c]`;
  const { config } = await loadConfig({ file: { name: "node.yaml", content } });
  assert.deepEqual([...planPorts(config).authorizer!.superUsers], ["User:CN=a,O=b", "User:c"]);
});

Deno.test("HTTP requires a login if every client listener authenticates, unless http.login says otherwise", async () => {
  const table: readonly (readonly [readonly string[], string])[] = [
    [[], "anyone"],
    [[SASL], "password"],
    [MUTUAL_TLS, "password"],
    [[SASL, AUTHORIZER, "allow.everyone.if.no.acl.found=true"], "password"],
    [[...MUTUAL_TLS, "ssl.client.auth=requested"], "anyone"],
    [["listeners=SASL_SSL://:1,PLAINTEXT://:2"], "anyone"],
    [[SASL, "http.login=false"], "anyone"],
    [[...MUTUAL_TLS, "http.tls=true"], "certificate"],
    [[...MUTUAL_TLS, SASL, "http.tls=true"], "certificate and password"],
    [[...MUTUAL_TLS, SASL, "http.tls=true", "listener.name.http.ssl.client.auth=required"], "certificate"],
    [["process.roles=controller", `${MAP}=CONTROLLER:SASL_PLAINTEXT`], "password"],
  ];
  for (const [lines, admits] of table) {
    assert.equal(
      portRows(await plansOf({ lines })).find(({ role }) => role === "http")!.admits,
      admits,
      lines.join(),
    );
  }
  const { http } = await plansOf({
    lines: [...MUTUAL_TLS, "http.tls=true", "schema.registry.listeners=http://127.0.0.1:8081"],
  });
  assert.deepEqual(http.map(({ login }) => login !== null), [false, true]);
  const remote = await plansOf({ lines: [SASL, "http.tls=true", "http.listen=0.0.0.0:8080"] });
  assert.equal(remote.http[0]!.login!.admitsMonitoring, false);
});

Deno.test("dynamic configs change the plans; an invalid one keeps its last value, and an unsupported one stops the start", () => {
  const config = BrokerConfig.of({ "listeners": "SASL_PLAINTEXT://127.0.0.1:1,PLAINTEXT://127.0.0.1:2" });
  const started = () => {
    const plans = new CurrentPlans({ config, platform: {}, logger: silentLogger });
    plans.follow(config);
    return plans;
  };
  const plans = started();
  const stateNow = () => [plans.now.listeners[0]!.sasl!.mechanisms, plans.now.http[0]!.login !== null];
  config.setOverrides(new Map([["sasl.enabled.mechanisms", "PLAIN"]]));
  assert.deepEqual(stateNow(), [["PLAIN"], false]);
  config.setOverrides(
    new Map([["sasl.enabled.mechanisms", "TYPO"], ["listeners", "SASL_PLAINTEXT://127.0.0.1:1"]]),
  );
  assert.deepEqual(stateNow(), [["PLAIN"], true]);
  config.setOverrides(new Map([["principal.builder.class", "com.example.Builder"]]));
  assert.throws(started, /principal\.builder\.class: Sluice does not run Java/);
});
