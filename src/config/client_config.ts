/** The Kafka client configs that Sluice's command line supports. They control how it connects and logs in. */

import { UsageError } from "../core/errors.ts";
import { choice, type Definition, list, secret, text, type ValueOf } from "./definition.ts";
import { SECURITY_PROTOCOLS } from "./changes/rules.ts";
import { nearest } from "../core/input/suggest.ts";
import { definitionIn, type Table } from "./table.ts";
import { saslConfigs as ofLogins } from "./table/access/sasl.ts";
import { securityConfigs as ofNodes } from "./table/access/security.ts";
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
  "schema.registry.url": list("The URL of the schema registry; only the first of several is used.", null),
  "security.protocol": choice(
    "The protocol for connections to brokers: plaintext or TLS, with or without SASL authentication.",
    "PLAINTEXT",
    {
      choices: SECURITY_PROTOCOLS,
      anyCase: true,
    },
  ),
  "sasl.jaas.config": ofLogins["sasl.jaas.config"],
  "sasl.mechanism": text(
    "The SASL mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM.",
    "GSSAPI",
  ),
  "sasl.oauthbearer.client.credentials.client.id": ofLogins["sasl.oauthbearer.client.credentials.client.id"],
  "sasl.oauthbearer.client.credentials.client.secret":
    ofLogins["sasl.oauthbearer.client.credentials.client.secret"],
  "sasl.oauthbearer.scope": ofLogins["sasl.oauthbearer.scope"],
  "sasl.oauthbearer.token.command": text("A shell command that prints a token for OAUTHBEARER.", null),
  "sasl.oauthbearer.token.endpoint.url": ofLogins["sasl.oauthbearer.token.endpoint.url"],
  "sasl.password.command": text(
    "A program with its arguments that prints the user's password, such as from a keyring. It runs without a shell.",
    null,
  ),
  "ssl.cipher.suites": ofNodes["ssl.cipher.suites"],
  "ssl.enabled.protocols": ofNodes["ssl.enabled.protocols"],
  "ssl.endpoint.identification.algorithm": ofNodes["ssl.endpoint.identification.algorithm"],
  "ssl.key.password": ofNodes["ssl.key.password"],
  "ssl.keystore.certificate.chain": ofNodes["ssl.keystore.certificate.chain"],
  "ssl.keystore.key": ofNodes["ssl.keystore.key"],
  "ssl.keystore.location": ofNodes["ssl.keystore.location"],
  "ssl.keystore.password": ofNodes["ssl.keystore.password"],
  "ssl.keystore.type": ofNodes["ssl.keystore.type"],
  "ssl.protocol": ofNodes["ssl.protocol"],
  "ssl.truststore.certificates": ofNodes["ssl.truststore.certificates"],
  "ssl.truststore.location": ofNodes["ssl.truststore.location"],
  "ssl.truststore.password": ofNodes["ssl.truststore.password"],
  "ssl.truststore.type": ofNodes["ssl.truststore.type"],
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
   * values. Also throws for a misspelled name, because an ignored setting could leave a connection unprotected.
   */
  constructor(settings: Iterable<readonly [string, string]>) {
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
      const near = nearest(name, Object.keys(clientTable));
      if (near !== null) throw new UsageError(`${name}: unknown client config; did you mean ${near}?`);
      this.unused.push(name);
    }
  }

  /**
   * Whether the client logs in to Amazon MSK with IAM. Java clients can configure this in two ways, and both are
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
