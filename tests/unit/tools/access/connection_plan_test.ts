/** A client connects as its inputs say, or not at all, and a password is sent in clear text only on request. */

import assert from "node:assert/strict";
import { accessOf } from "../../../../src/tools/access/access.ts";
import type { Caller } from "../../../../src/tools/access/caller.ts";
import { jaasOfUser } from "../../../../src/tools/access/login.ts";
import type { AccessOptions } from "../../../../src/tools/access/options.ts";
import { brokerSettings } from "../../../../src/tools/access/settings.ts";
import { applicationEnvironment } from "../../../../src/cli/shared/applications/host.ts";
import { ClientConfig } from "../../../../src/common/config/client_config.ts";
import { parseYamlConfig } from "../../../../src/common/config/sources/yaml_file.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { messageOf, UsageError } from "../../../../src/common/core/errors.ts";
import { planConnection } from "../../../../src/common/security/connection_plan.ts";
import { scramLogin } from "../../../../src/common/security/sasl/client_login.ts";
import { FakeProcess, platformWith, runProgram } from "../../cli/fake_process.ts";

const JAAS = `sasl.jaas.config=${jaasOfUser("app", "secret")}`;
const KEY = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----";

/** The options and the context of a command whose --config has these lines. Every other file contains its own name. */
function command(lines: readonly string[], flags: Partial<AccessOptions> = {}): [AccessOptions, Caller] {
  const platform = platformWith();
  const readFile = (path: string) => encodeUtf8(path === "client.properties" ? lines.join("\n") : path);
  const disk = { ...platform.disk, readFile, exists: () => false };
  const process = new FakeProcess({ args: [] });
  return [
    { clientConfig: "client.properties", set: [], ...flags },
    { process, platform: { ...platform, disk } },
  ];
}

const configOf = (...given: Parameters<typeof command>) =>
  new ClientConfig(brokerSettings(...command(...given)));

Deno.test("a flag that the file's security.protocol would drop stops the command", () => {
  const plain = ["security.protocol=SASL_PLAINTEXT", JAAS];
  for (
    const flags of [{ ca: "ca.pem" }, { cert: "me.pem" }, { set: [["ssl.ca.location", "ca.pem"] as const] }]
  ) {
    assert.throws(
      () => configOf(plain, flags),
      /needs TLS, but client\.properties has .*SASL_PLAINTEXT; set it to SASL_SSL/,
    );
  }
  assert.throws(() => configOf(["security.protocol=SSL"], { user: "app" }), /needs SASL/);
  // The flags may be for a schema registry.
  configOf(["security.protocol=SSL"], { user: "app", registry: undefined });
  configOf(["security.protocol=PLAINTEXT"], { ca: "ca.pem", registry: "https://registry.example" });
});

Deno.test("a security key that a command cannot honour stops it, unless it is listed as ignored", () => {
  for (
    const line of [
      "SECURITY.PROTOCOL=SASL_SSL",
      "SECURITY_PROTOCOL=SASL_SSL",
      "spring.kafka.properties.security.protocol=SASL_SSL",
      "consumer.ssl.truststore.location=ca.pem",
      "ssl.crl.location=crl.pem",
      "schema.registry.ssl.crl.location=crl.pem",
      "ssl.sigalgs.list=ed25519",
      "ssl.engine.factory.class=com.example.Pinning",
      "sasl.login.callback.handler.class=com.example.Tokens",
    ]
  ) {
    const name = line.split("=")[0]!;
    assert.throws(() => configOf([line, JAAS]), (error) => messageOf(error).startsWith(`${name}: `), line);
    assert.deepEqual(configOf([line, `security.ignored.inputs=${name}`]).unused, [name]);
  }
  const harmless = [
    "producer.security.protocol=SSL",
    "sasl.kerberos.service.name=kafka",
    "ssl.keymanager.algorithm=PKIX",
    "linger.ms=5",
  ];
  assert.equal(configOf(["security.protocol=SSL", ...harmless]).unused.length, harmless.length);
});

Deno.test("the CA and the certificate of a kcat.conf act, and a flag replaces them", () => {
  const config = configOf([
    "ssl.ca.location=ca.pem",
    "ssl.certificate.location=me.crt",
    "ssl.key.location=me.key",
  ]);
  const names = ["ssl.truststore.location", "ssl.keystore.certificate.chain", "ssl.keystore.key"] as const;
  assert.deepEqual(
    [planConnection(config).protocol, ...names.map((name) => config.get(name))],
    ["SSL", "ca.pem", "me.crt", "me.key"],
  );
  assert.equal(configOf(["ssl.ca.pem=text"], { ca: "ca.pem" }).has("ssl.truststore.certificates"), false);
});

Deno.test("PLAIN reaches another machine without TLS only if the user has asked for that", async () => {
  const sendsTo = async (host: string, ...given: Parameters<typeof command>) => {
    const { login } = await accessOf(...command(...given));
    try {
      return await login!.begin({ host, port: 9092 }).step(null) !== null;
    } catch (error) {
      assert.match(messageOf(error), /without TLS, and security\.protocol is not set/);
      return false;
    }
  };
  const file = ["sasl.mechanism=PLAIN", JAAS];
  assert.equal(await sendsTo("broker.example", file), false);
  assert.equal(await sendsTo("127.0.0.1", file), true);
  assert.equal(await sendsTo("broker.example", [...file, "security.protocol=SASL_PLAINTEXT"]), true);
  assert.equal(await sendsTo("broker.example", [JAAS], { set: [["sasl.mechanism", "PLAIN"]] }), true);
});

Deno.test("PLAIN that a broker on loopback has chosen does not follow it to other machines", async () => {
  const { login } = await accessOf(...command([JAAS]));
  const local = { host: "127.0.0.1", port: 9092 };
  assert(login!.choose!({ mechanism: "SCRAM-SHA-256", offered: ["PLAIN"], isOffered: false }, local));
  assert.notEqual(await login!.begin(local).step(null), null);
  assert.throws(() => login!.begin({ host: "broker.example", port: 9092 }), /unencrypted/);
});

Deno.test("ssl.ca.location may be a directory with the hashed names of OpenSSL", () => {
  const [options, context] = command(["ssl.ca.location=certs"]);
  const list = () => ["0a1b2c3d.0", "README", "ffffffff.1"].map((name) => ({ name, isDirectory: false }));
  const disk = { ...context.platform.disk, exists: () => true, list };
  const settings = brokerSettings(options, { ...context, platform: { ...context.platform, disk } });
  assert.deepEqual([...settings], [["ssl.truststore.certificates", "certs/0a1b2c3d.0\ncerts/ffffffff.1"]]);
});

Deno.test("a password in the wrong place is not repeated in a message", async () => {
  for (const words of [["--password=s3cret"], ["-b", "admin:s3cret@localhost:9092"]]) {
    assert.match(
      (await runProgram({ args: ["topic", "list", ...words] })).stderr,
      /^(?!.*s3cret).*\[hidden\]/,
    );
  }
  const [options, context] = command(["sasl.password=", "  s3cret"]);
  await accessOf(options, context);
  assert.match((context.process as FakeProcess).stderr.text, /^(?!.*s3cret).*a line without a value/);
  await assert.rejects(parseYamlConfig("ssl.key.password: *s3cret"), /begins with "\*"/);
});

Deno.test("SCRAM sends no proof to a server that asks for too few iterations", async () => {
  const exchange = scramLogin(
    "SCRAM-SHA-256",
    { user: "app", password: "secret" },
    (length) => new Uint8Array(length),
  ).begin();
  const nonce = new TextDecoder().decode((await exchange.step(null))!).split("r=")[1];
  await assert.rejects(
    async () => await exchange.step(encodeUtf8(`r=${nonce}x,s=c2FsdA==,i=1`)),
    /count of 1; expected at least 4096/,
  );
});

Deno.test("errors quote neither a private key nor the password in a URL", () => {
  assert.equal(new UsageError(`cannot read "${KEY}"`).message, 'cannot read "[hidden private key]"');
  assert.equal(
    messageOf(new Error("invalid URL https://app:s3/cr@t@host/a")),
    "invalid URL https://app:[hidden]@host/a",
  );
  assert.equal(
    messageOf(new Error("no user at http://host:8080/users/a@b")),
    "no user at http://host:8080/users/a@b",
  );
  assert.throws(
    () => configOf([`ssl.keystore.key=${KEY}`]),
    (error) => /ssl\.keystore\.key: the PEM text is incomplete/.test(messageOf(error)),
  );
});

Deno.test("a deployed application gets the system's variables, and those in stream.deploy.environment", () => {
  const ofNode = {
    PATH: "/bin",
    API_URL: "url",
    DB_PASS: "a",
    SLUICE_SSL_KEY_PASSWORD: "b",
    AWS_SECRET_ACCESS_KEY: "c",
    KAFKA_OPTS: "d",
  };
  assert.deepEqual(applicationEnvironment(ofNode, ["API_URL"]), { PATH: "/bin", API_URL: "url" });
});
