/** Logins and TLS as compose files for Bitnami's image set them. */

import assert from "node:assert/strict";
import { listenerSetting } from "../../../../../src/common/config/listeners/listener_settings.ts";
import { loadConfig } from "../../../../../src/common/config/sources/load.ts";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/utf8.ts";
import { parseJaas } from "../../../../../src/common/security/sasl/jaas.ts";

function load(environment: Record<string, string>, files: Readonly<Record<string, string>> = {}) {
  return loadConfig({
    environment,
    readFile: (path) => encodeUtf8(files[path]!),
    exists: (path) => path in files,
  });
}

const SASL = {
  KAFKA_CFG_LISTENERS: "INTERNAL://:9091,CLIENT://:9092,CONTROLLER://:9093",
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP:
    "INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  KAFKA_CLIENT_USERS: "ann,bob",
  KAFKA_CLIENT_PASSWORDS: 'a"1,b:2',
};

Deno.test("Bitnami's user and password variables set the SASL users of the client, inter-broker and controller listeners", async () => {
  const { config, warnings } = await load(
    {
      ...SASL,
      KAFKA_INTER_BROKER_USER: "node",
      KAFKA_INTER_BROKER_PASSWORD: "n",
      KAFKA_CONTROLLER_PASSWORD_FILE: "/c",
    },
    { "/c": "c\n" },
  );
  const plain = (listener: string) =>
    Object.fromEntries(
      parseJaas(listenerSetting(config, "sasl.jaas.config", { listener, mechanism: "PLAIN" })!, listener)
        .options,
    );
  const client = { username: "node", password: "n", user_ann: 'a"1', user_bob: "b:2" };
  assert.deepEqual(plain("CLIENT"), client);
  assert.deepEqual(plain("INTERNAL"), { ...client, user_node: "n" });
  assert.deepEqual(plain("CONTROLLER"), {
    username: "controller_user",
    password: "c",
    user_controller_user: "c",
  });
  assert.deepEqual(listenerSetting(config, "sasl.enabled.mechanisms", { listener: "CONTROLLER" }), ["PLAIN"]);
  assert.deepEqual(config.get("sasl.enabled.mechanisms"), ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]);
  assert.equal(config.get("cluster.first.users"), 'node:n\nann:a"1\nbob:b:2');
  assert.deepEqual(warnings, []);
});

Deno.test("explicit configs override Bitnami's variables, and mismatched or unused variables cause an error or a warning", async () => {
  const line = 'PlainLoginModule required user_eve="e";';
  const { config } = await load({
    ...SASL,
    KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://:9092",
    KAFKA_CFG_SASL_ENABLED_MECHANISMS: "PLAIN",
    KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: line,
  });
  assert.equal(
    listenerSetting(config, "sasl.jaas.config", { listener: "SASL_PLAINTEXT", mechanism: "PLAIN" }),
    line,
  );
  assert.deepEqual(config.get("sasl.enabled.mechanisms"), ["PLAIN"]);
  assert.equal(config.get("cluster.first.users"), null, "HTTP would admit a stored user after its removal");
  await assert.rejects(load({ ...SASL, KAFKA_CLIENT_PASSWORDS: "a" }), /has 1 passwords; expected 2/);
  assert.deepEqual((await load({ KAFKA_CLIENT_USERS: "ann", KAFKA_TLS_TYPE: "PEM" })).warnings, [
    "environment: ignored KAFKA_CLIENT_USERS, because no listener uses SASL",
    "environment: ignored KAFKA_TLS_TYPE, because no listener uses SSL",
  ]);
});

Deno.test("key stores and certificates are found in Bitnami's certs directory, and client certificates are required by default", async () => {
  const listeners = { KAFKA_CFG_LISTENERS: "SSL://:9092" };
  const folder = "/opt/bitnami/kafka/config/certs/kafka";
  const { config: jks } = await load(
    { ...listeners, KAFKA_CERTIFICATE_PASSWORD: "p" },
    { [`${folder}.keystore.jks`]: "", [`${folder}.truststore.jks`]: "" },
  );
  assert.deepEqual(
    [jks.get("ssl.keystore.location"), jks.get("ssl.truststore.password"), jks.get("ssl.client.auth")],
    [`${folder}.keystore.jks`, "p", "required"],
  );
  const mounted = "/bitnami/kafka/config/certs/kafka";
  const { config: pem } = await load(
    { ...listeners, KAFKA_TLS_TYPE: "PEM", KAFKA_TLS_SSL_CLIENT_AUTH: "none" },
    {
      [`${mounted}.keystore.pem`]: "chain",
      [`${mounted}.keystore.key`]: "key",
      [`${mounted}.truststore.pem`]: "",
    },
  );
  assert.deepEqual(
    [
      pem.get("ssl.keystore.key"),
      pem.get("ssl.keystore.certificate.chain"),
      pem.get("ssl.truststore.location"),
    ],
    ["key", "chain", `${mounted}.truststore.pem`],
  );
  assert.equal(listenerSetting(pem, "ssl.client.auth", { listener: "SSL" }), "none");
});
