/**
 * The Kafka client configs for connecting and authenticating to brokers and to the schema registry. The command line,
 * the `sluice/client` package and mirrors read them.
 */

import { UsageError } from "../core/errors.ts";
import { boolean, choice, type Definition, list, secret, text, type ValueOf } from "./definition.ts";
import { SECURITY_PROTOCOLS } from "./changes/rules.ts";
import { nearest } from "../core/input/suggest.ts";
import { brokerTable, definitionIn, type Table } from "./table.ts";
import { saslConfigs } from "./table/access/sasl.ts";
import { securityConfigs } from "./table/access/security.ts";
import { refuseUnsupported, unsupportedCode, type UnsupportedInput } from "./unsupported_inputs.ts";
import { parseValue } from "./values.ts";

export const clientTable = {
  "basic.auth.credentials.source": choice(
    "Whether the schema registry uses its own credentials or those of the brokers.",
    "USER_INFO",
    { choices: ["USER_INFO", "SASL_INHERIT"], anyCase: true },
  ),
  "basic.auth.user.info": secret(
    "The credentials for the schema registry, as NAME:PASSWORD. Default: the credentials for the brokers.",
  ),
  "bootstrap.servers": list("The bootstrap brokers, as host:port.", null),
  "client.rack": text("The rack from whose replicas consumers read, if the brokers allow it.", null),
  "schema.registry.url": list("The URL of the schema registry; only the first of several is used.", null),
  "security.ignored.inputs": securityConfigs["security.ignored.inputs"],
  "security.protocol": choice(
    "The protocol for connections to brokers: plaintext or TLS, with or without SASL authentication.",
    "PLAINTEXT",
    {
      choices: SECURITY_PROTOCOLS,
      anyCase: true,
    },
  ),
  "sasl.jaas.config": saslConfigs["sasl.jaas.config"],
  "sasl.mechanism": text(
    "The SASL mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM.",
    "GSSAPI",
  ),
  "sasl.oauthbearer.client.credentials.client.id":
    saslConfigs["sasl.oauthbearer.client.credentials.client.id"],
  "sasl.oauthbearer.client.credentials.client.secret":
    saslConfigs["sasl.oauthbearer.client.credentials.client.secret"],
  "sasl.oauthbearer.header.urlencode": boolean(
    "Whether the client id and secret are URL-encoded in the request for a token.",
    false,
  ),
  "sasl.oauthbearer.scope": saslConfigs["sasl.oauthbearer.scope"],
  "sasl.oauthbearer.token.command": text("A shell command that prints a token for OAUTHBEARER.", null),
  "sasl.oauthbearer.token.endpoint.url": saslConfigs["sasl.oauthbearer.token.endpoint.url"],
  "sasl.password.command": text(
    "A program with its arguments that prints the user's password, such as from a keyring. It runs without a shell.",
    null,
  ),
  "ssl.cipher.suites": securityConfigs["ssl.cipher.suites"],
  "ssl.enabled.protocols": securityConfigs["ssl.enabled.protocols"],
  "ssl.endpoint.identification.algorithm": securityConfigs["ssl.endpoint.identification.algorithm"],
  "ssl.key.password": securityConfigs["ssl.key.password"],
  "ssl.keystore.certificate.chain": securityConfigs["ssl.keystore.certificate.chain"],
  "ssl.keystore.key": securityConfigs["ssl.keystore.key"],
  "ssl.keystore.location": securityConfigs["ssl.keystore.location"],
  "ssl.keystore.password": securityConfigs["ssl.keystore.password"],
  "ssl.keystore.type": securityConfigs["ssl.keystore.type"],
  "ssl.protocol": securityConfigs["ssl.protocol"],
  "ssl.truststore.certificates": securityConfigs["ssl.truststore.certificates"],
  "ssl.truststore.location": securityConfigs["ssl.truststore.location"],
  "ssl.truststore.password": securityConfigs["ssl.truststore.password"],
  "ssl.truststore.type": securityConfigs["ssl.truststore.type"],
} as const;

export type ClientConfigName = keyof typeof clientTable;
export type ClientValues = { readonly [Name in ClientConfigName]: ValueOf<(typeof clientTable)[Name]> };

/** A client config with this prefix applies only to the schema registry, as in Confluent's tools. */
const REGISTRY_PREFIX = "schema.registry.";

/** Returns the client config that a name such as `schema.registry.ssl.truststore.location` sets for the registry. */
export function registryConfigOf(name: string): string | null {
  const plain = name.startsWith(REGISTRY_PREFIX) ? name.slice(REGISTRY_PREFIX.length) : "";
  return /^(basic\.auth|ssl\.(key|keystore|truststore))\./.test(plain) && Object.hasOwn(clientTable, plain)
    ? plain
    : null;
}

export function isSecretConfig(name: string): boolean {
  return definitionIn(clientTable as Table, registryConfigOf(name) ?? name)?.type === "password";
}

export class ClientConfig {
  /** Whether the settings name a callback handler class from Amazon's MSK IAM library. */
  #hasMskHandler = false;
  readonly #settings = new Map<string, string>();
  /**
   * The names of settings that were passed in but that this client does not use. An example is producer configs in a
   * file that is shared with other clients.
   */
  readonly unused: string[] = [];

  /**
   * Takes settings with Kafka's names; later settings override earlier ones. Throws {@link UsageError} for invalid
   * values. Also throws for a misspelled name and an unsupported security config, because an ignored setting could
   * leave a connection unprotected.
   */
  constructor(entries: Iterable<readonly [string, string]>) {
    const settings = new Map(entries);
    const known = Object.keys(clientTable);
    for (const [name, text] of settings) {
      const definition: Definition | undefined = definitionIn(clientTable as Table, name);
      if (definition !== undefined) {
        const parsed = parseValue(name, definition, text);
        if (!parsed.ok) throw new UsageError(parsed.problem);
        this.#settings.set(name, text);
        continue;
      }
      if (name.endsWith(".callback.handler.class") && text.startsWith("software.amazon.msk.auth.iam.")) {
        this.#hasMskHandler = true;
        continue;
      }
      const near = nearest(name, known);
      if (near !== null) throw new UsageError(`${name}: unknown client config; did you mean ${near}?`);
      this.unused.push(name);
    }
    const unsupported = this.unused.filter((name) => registryConfigOf(name) === null)
      .flatMap((name) => unsupportedLeftover(name, { settings, known }));
    refuseUnsupported(unsupported, this.get("security.ignored.inputs"));
  }

  /**
   * Whether the client authenticates to Amazon MSK with IAM. Java clients can configure this in two ways, and both are
   * recognized.
   */
  get isMskIam(): boolean {
    const mechanism = this.get("sasl.mechanism");
    return mechanism === "AWS_MSK_IAM" || (mechanism === "OAUTHBEARER" && this.#hasMskHandler);
  }

  has(name: ClientConfigName): boolean {
    return this.#settings.has(name);
  }

  get<Name extends ClientConfigName>(name: Name): ClientValues[Name] {
    const definition: Definition = clientTable[name];
    const text = this.#settings.get(name);
    const parsed = text === undefined ? undefined : parseValue(name, definition, text);
    return (parsed?.ok ? parsed.value : definition.fallback) as ClientValues[Name];
  }
}

/** Replaces each config with its version for the registry, such as `schema.registry.basic.auth.user.info`. */
export function forRegistry(settings: ReadonlyMap<string, string>): (readonly [string, string])[] {
  const own = [...settings].flatMap(([name, text]) => {
    const plain = registryConfigOf(name);
    return plain === null ? [] : [[plain, text] as const];
  });
  return [...[...settings].filter(([name]) => registryConfigOf(name) === null), ...own];
}

// Decides whether a client may ignore a setting that it does not use, such as one for a producer in a shared file.

/** Matches a name from its first part about security. Any other start is a prefix, such as `consumer.`. */
const SECURITY_NAME = /(?:^|\.)((?:security|ssl|tls|sasl)\..+)$/;
/** Settings of librdkafka that protect nothing if Sluice does not read them. */
const HARMLESS = /^sasl\.(username|password|kerberos\..+)$/;

/** Returns a setting as an unsupported input if it is about security. `known` are the names that the client uses. */
function unsupportedLeftover(
  name: string,
  { settings, known }: { readonly settings: ReadonlyMap<string, string>; readonly known: readonly string[] },
): UnsupportedInput[] {
  const text = settings.get(name)!;
  const dotted = name.toLowerCase().replace(/[_-]/g, ".");
  const plain = SECURITY_NAME.exec(dotted)?.[1];
  if (plain === undefined || name === "enable.ssl.certificate.verification" || HARMLESS.test(name)) return [];
  const isOwn = name === plain || name === `schema.registry.${plain}`;
  const definition = definitionIn(brokerTable, plain);
  if (isOwn && definition !== undefined) return unsupportedCode(name, text, definition);
  if (isOwn && plain.startsWith("ssl.crl.")) {
    return [{
      name,
      reason: "Sluice does not check whether certificates are revoked; trust only a CA that has revoked none",
    }];
  }
  const meant = nearest(plain, known, 3);
  if (meant === null) {
    return isOwn
      ? [{ name, reason: "unsupported security config; use Kafka's name for it, or remove it" }]
      : [];
  }
  // The file of a Connect worker repeats its settings for its producers and consumers.
  const isRepeated = settings.has(meant) &&
    (meant !== "security.protocol" || settings.get(meant)!.toUpperCase() === text.trim().toUpperCase());
  return isRepeated && !isOwn ? [] : [{ name, reason: `unknown client config; did you mean ${meant}?` }];
}
