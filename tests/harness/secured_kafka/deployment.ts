/**
 * Generates the configs of a secured Kafka node from a seed, for Apache Kafka and for Sluice alike. The files that they
 * name are in `tests/golden/security_files.json`.
 */

import { createHash } from "node:crypto";

const SECURITY = "org.apache.kafka.common.security";
export const PLAIN_MODULE = `${SECURITY}.plain.PlainLoginModule required`;
export const SCRAM_MODULE = `${SECURITY}.scram.ScramLoginModule required`;
const OAUTH_MODULE = `${SECURITY}.oauthbearer.OAuthBearerLoginModule required`;
export const STORE_PASSWORD = "store-secret";
/** A user with SCRAM credentials, in the syntax of `--add-scram`. The user of PLAIN is bob. */
export const SCRAM_USER = "SCRAM-SHA-256=[name=sam,password=sam-secret]";
/** The variable that stands for bob's password where a config provider has it. */
export const passwordVariable = (directory: string) => `\${file:${directory}/secrets.properties:bob}`;

/** Rules in Java's syntax. The subjects are like `CN=alice,OU=Sales Team,O=Acme`. */
const MAPPING_RULES = [
  "RULE:^CN=([^,]*),.*$/$1/,DEFAULT",
  "RULE:^CN=(\\p{Alpha}+),OU=Sales.*$/$1/U,DEFAULT",
  "RULE:^CN=(?<name>\\p{Lower}+),OU=(?<unit>\\w+)\\h.*$/${name}@${unit}/L,DEFAULT",
  "RULE:(?i)\\Acn=(\\p{L}+),\\Qou=sales team\\E,o=acme\\z/$1/,DEFAULT",
  "RULE:^CN=([\\p{Alnum}\\-]+),OU=Brokers.*$/$1/,RULE:^CN=(a\\P{Digit}*?),.*/staff-$1$2/",
];

/** Makes choices that depend only on a seed. */
export class Choices {
  readonly #seed: string;
  #count = 0;

  constructor(seed: string) {
    this.#seed = seed;
  }

  of<const T>(values: readonly T[]): T {
    const digest = createHash("sha256").update(`${this.#seed} ${this.#count++}`).digest();
    return values[digest.readUInt32BE() % values.length]!;
  }
}

export interface Place {
  /** The directory with the key stores and the other files. */
  readonly directory: string;
  /** Four ports, for the listeners in their order. */
  readonly ports: readonly number[];
}

export interface Deployment {
  readonly properties: Map<string, string>;
  /** The entries of each section of the JAAS file; empty without one. */
  readonly jaasSections: Map<string, string[]>;
  readonly javaProperties: Map<string, string>;
  /** The names of the listeners. The first one is for applications. */
  readonly listeners: readonly string[];
}

export function deploymentOf(choices: Choices, place: Place): Deployment {
  const protocol = choices.of(["SSL", "SASL_PLAINTEXT", "SASL_SSL"]);
  const client = choices.of(["EXTERNAL", "CLIENT", protocol]);
  const protocols = new Map<string, string>([
    [client, protocol],
    ["INTERNAL", choices.of(["PLAINTEXT", "SSL", "SASL_PLAINTEXT"])],
    ["CONTROLLER", choices.of(["PLAINTEXT", "SSL", "SASL_SSL"])],
  ]);
  if (choices.of([false, false, false, true])) protocols.set("CONTROLLER2", "SSL");
  const listeners = [...protocols.keys()];
  const properties = new Map([
    ["process.roles", "broker,controller"],
    ["node.id", "1"],
    ["listeners", listeners.map((name, index) => `${name}://127.0.0.1:${place.ports[index]}`).join()],
    ["listener.security.protocol.map", [...protocols].map((pair) => pair.join(":")).join()],
    ["controller.listener.names", listeners.slice(2).join()],
    ["controller.quorum.voters", `1@127.0.0.1:${place.ports[2]}`],
    ["inter.broker.listener.name", "INTERNAL"],
    ["connection.failed.authentication.delay.ms", "0"],
    // The response to CreateDelegationToken tells a client its principal.
    ["delegation.token.secret.key", "token-secret"],
  ]);
  const deployment = { properties, listeners, jaasSections: new Map(), javaProperties: new Map() };
  if ([...protocols.values()].some((one) => one.endsWith("SSL"))) {
    addTls(deployment, { choices, place, protocol });
  }
  addSasl(deployment, { choices, place, protocols });
  if (choices.of([false, true])) {
    const nodes = ["ANONYMOUS", "node", "CN=node,OU=Brokers,O=Acme"];
    properties.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    properties.set(
      "super.users",
      [...nodes, choices.of(["alice", "bob", "sam"])].map((one) => `User:${one}`).join(";"),
    );
    if (choices.of([false, false, true])) properties.set("allow.everyone.if.no.acl.found", "true");
  }
  return deployment;
}

export const prefixOf = (listener: string) => `listener.name.${listener.toLowerCase()}.`;

function addTls(
  { properties, listeners }: Deployment,
  { choices, place, protocol }: {
    readonly choices: Choices;
    readonly place: Place;
    readonly protocol: string;
  },
): void {
  const [type, keys, trust] = choices.of([
    ["JKS", "node.jks", "ca.jks"],
    ["PKCS12", "node.p12", "ca.p12"],
    ["PKCS12", "node_with_secret.p12", "ca.p12"],
    ["PEM", "node.pem", "ca.pem"],
  ]);
  for (const [store, file] of [["keystore", keys], ["truststore", trust]]) {
    properties.set(`ssl.${store}.type`, type).set(`ssl.${store}.location`, `${place.directory}/${file}`);
    if (type !== "PEM") properties.set(`ssl.${store}.password`, STORE_PASSWORD);
  }
  if (choices.of([true, true, false])) properties.set("ssl.client.auth", "required");
  if (choices.of([false, false, true])) properties.set("ssl.enabled.protocols", "TLSv1.2");
  const own = choices.of(["required", "required", "requested", "none", null]);
  if (own !== null && protocol.endsWith("SSL")) {
    properties.set(`${prefixOf(listeners[0]!)}ssl.client.auth`, own);
  }
  if (protocol === "SSL" && choices.of([true, true, true, false])) {
    const prefix = choices.of(["", prefixOf(listeners[0]!)]);
    properties.set(`${prefix}ssl.principal.mapping.rules`, choices.of(MAPPING_RULES));
  }
}

function addSasl(
  deployment: Deployment,
  { choices, place, protocols }: {
    readonly choices: Choices;
    readonly place: Place;
    readonly protocols: ReadonlyMap<string, string>;
  },
): void {
  const { properties, listeners, jaasSections, javaProperties } = deployment;
  const hasFile = choices.of([false, true]);
  const addJaas = (listener: string, mechanism: string, entry: string) => {
    if (!hasFile) {
      return void properties.set(`${prefixOf(listener)}${mechanism.toLowerCase()}.sasl.jaas.config`, entry);
    }
    const section = `${listener.toLowerCase()}.KafkaServer`;
    jaasSections.set(section, [...jaasSections.get(section) ?? [], entry]);
    javaProperties.set("java.security.auth.login.config", `${place.directory}/jaas.conf`);
  };
  const nodeEntry = `${PLAIN_MODULE} username="node" password="node-secret" user_node="node-secret";`;
  for (const [listener, kind] of [["INTERNAL", "inter.broker"], ["CONTROLLER", "controller"]] as const) {
    if (!protocols.get(listener)!.startsWith("SASL_")) continue;
    properties.set(`sasl.mechanism.${kind}.protocol`, "PLAIN").set(
      `${prefixOf(listener)}sasl.enabled.mechanisms`,
      "PLAIN",
    );
    // Kafka looks for the inter-broker mechanism in the broker-wide list.
    properties.set("sasl.enabled.mechanisms", "PLAIN");
    addJaas(listener, "PLAIN", nodeEntry);
  }
  const client = listeners[0]!;
  if (!protocols.get(client)!.startsWith("SASL_")) return;
  const mechanisms = choices.of([
    ["PLAIN"],
    ["SCRAM-SHA-256"],
    ["OAUTHBEARER"],
    ["PLAIN", "SCRAM-SHA-256"],
    ["PLAIN", "OAUTHBEARER"],
  ]) as readonly string[];
  const prefix = properties.has("sasl.enabled.mechanisms")
    ? prefixOf(client)
    : choices.of(["", prefixOf(client)]);
  properties.set(`${prefix}sasl.enabled.mechanisms`, mechanisms.join());
  if (mechanisms.includes("PLAIN")) {
    const hasProvider = !hasFile && choices.of([false, true]);
    addJaas(
      client,
      "PLAIN",
      `${PLAIN_MODULE} user_bob="${hasProvider ? passwordVariable(place.directory) : "bob-secret"}";`,
    );
    if (hasProvider) {
      properties.set("config.providers", "file");
      properties.set(
        "config.providers.file.class",
        "org.apache.kafka.common.config.provider.FileConfigProvider",
      );
    }
  }
  if (mechanisms.includes("SCRAM-SHA-256")) addJaas(client, "SCRAM-SHA-256", `${SCRAM_MODULE};`);
  if (mechanisms.includes("OAUTHBEARER")) {
    // Kafka refuses an OAuth module beside others in one section.
    properties.set(`${prefixOf(client)}oauthbearer.sasl.jaas.config`, `${OAUTH_MODULE};`);
    if (choices.of([true, true, true, false])) addProvider(deployment, { choices, place });
  }
}

function addProvider(
  { properties, listeners, javaProperties }: Deployment,
  { choices, place }: { readonly choices: Choices; readonly place: Place },
): void {
  const own = `${prefixOf(listeners[0]!)}oauthbearer.`;
  const url = `file://${place.directory}/${
    choices.of(["jwks.json", "jwks_to_sign_and_verify.json", "jwks_to_encrypt.json"])
  }`;
  const prefix = choices.of(["", own]);
  properties.set(
    `${own}sasl.server.callback.handler.class`,
    `${SECURITY}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
  );
  properties.set(`${prefix}sasl.oauthbearer.jwks.endpoint.url`, url);
  properties.set(`${prefix}sasl.oauthbearer.expected.audience`, "kafka");
  properties.set(`${prefix}sasl.oauthbearer.expected.issuer`, "provider");
  if (choices.of([false, true])) properties.set(`${prefix}sasl.oauthbearer.sub.claim.name`, "mail");
  javaProperties.set("org.apache.kafka.sasl.oauthbearer.allowed.urls", url);
}
