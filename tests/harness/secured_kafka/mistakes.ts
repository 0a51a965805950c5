/** The ordinary mistakes in a security config. A generated case has at most one. */

import {
  Choices,
  type Deployment,
  deploymentOf,
  type Place,
  PLAIN_MODULE,
  prefixOf,
  SCRAM_MODULE,
} from "./deployment.ts";

/** How many deployments are generated. Each gives one case without a mistake, and several with one. */
export const DEPLOYMENTS = 66;
export const CASES_PER_DEPLOYMENT = 5;

const JAAS_FILE = "java.security.auth.login.config";

export interface Mistake {
  readonly description: string;
  /** The input that Sluice does not support, so that it may refuse to start with a message that names it. */
  readonly unsupported?: string;
  /** Set if Sluice does what the author meant by design, which Kafka does not. The manual lists these differences. */
  readonly isUnderstood?: true;
  /** Set if a PLAIN listener has lost all its JAAS inputs, with which it admits the users of the cluster by design. */
  readonly admitsClusterUsers?: true;
}

/** Makes a mistake in a deployment. Returns null, and changes nothing, if the deployment has no place for it. */
type MakeMistake = (
  deployment: Deployment,
  tools: { readonly choices: Choices; readonly place: Place },
) => Mistake | null;

/** The configs about security that the node's own connections do not depend on. */
function clientConfigs({ properties, listeners }: Deployment): string[] {
  return [...properties.keys()].filter((name) =>
    name.startsWith(prefixOf(listeners[0]!)) ||
    /^(ssl\.(client\.auth|principal)|sasl\.(oauthbearer|enabled)|authorizer|allow\.everyone)/.test(name) &&
      !(name === "sasl.enabled.mechanisms" && properties.has(`${prefixOf(listeners[0]!)}${name}`))
  );
}

function rename({ properties }: Deployment, name: string, wrong: string): void {
  properties.set(wrong, properties.get(name)!).delete(name);
}

/** Makes a mistake that renames one of the client listener's own configs. */
function wrongPrefix(
  change: (prefix: string) => string,
  more: (name: string) => Partial<Mistake>,
): MakeMistake {
  return (deployment, { choices }) => {
    const prefix = prefixOf(deployment.listeners[0]!);
    const names = clientConfigs(deployment).filter((name) => name.startsWith(prefix));
    if (names.length === 0) return null;
    const name = choices.of(names);
    const wrong = name.replace(prefix, change(prefix));
    rename(deployment, name, wrong);
    return { description: `${wrong} for ${name}`, unsupported: wrong, ...more(name) };
  };
}

/** Makes a mistake in the trust store of a client listener with TLS. */
function wrongTrust(
  description: string,
  fileOf: (properties: ReadonlyMap<string, string>) => string,
): MakeMistake {
  return ({ properties, listeners }) => {
    if (!new RegExp(`^${listeners[0]}:\\w*SSL,`).test(properties.get("listener.security.protocol.map")!)) {
      return null;
    }
    properties.set(`${prefixOf(listeners[0]!)}ssl.truststore.location`, fileOf(properties));
    return { description };
  };
}

/** Makes a mistake in the client listener's section of the JAAS file, if that has a PLAIN module. */
function wrongSection(
  description: string,
  change: (deployment: Deployment, section: string) => void,
): MakeMistake {
  return (deployment) => {
    const section = `${deployment.listeners[0]!.toLowerCase()}.KafkaServer`;
    if (!deployment.jaasSections.get(section)?.some((entry) => entry.startsWith(PLAIN_MODULE))) return null;
    change(deployment, section);
    return { description, unsupported: JAAS_FILE };
  };
}

const misspell: MakeMistake = (deployment, { choices }) => {
  const name = choices.of([...clientConfigs(deployment), "listener.security.protocol.map"]);
  const wrong = choices.of([
    name.slice(0, -1),
    `${name}s`,
    name.replace(/\.(\w+)$/, "_$1"),
    name.replace(/(\w)(\w)$/, "$2$1"),
  ]);
  if (wrong === name) return null;
  rename(deployment, name, wrong);
  return { description: `${wrong} for ${name}`, unsupported: wrong };
};

const loseLine: MakeMistake = (deployment, { choices }) => {
  const names = clientConfigs(deployment);
  if (names.length === 0) return null;
  const name = choices.of(names);
  deployment.properties.delete(name);
  return {
    description: `without ${name}`,
    ...name.endsWith(".handler.class") && { isUnderstood: true },
    ...name.endsWith(".plain.sasl.jaas.config") && { admitsClusterUsers: true },
    // The listener may be left with PLAIN and a JAAS section for SCRAM, with which Kafka admits nobody.
    ...name.endsWith(".sasl.enabled.mechanisms") && { unsupported: JAAS_FILE },
  };
};

const MISTAKES: readonly MakeMistake[] = [
  misspell,
  misspell,
  loseLine,
  loseLine,
  loseLine,
  wrongPrefix((prefix) => prefix.replace(/\.$/, "s."), () => ({})),
  wrongPrefix(
    (prefix) => prefix.replace(/\w+\.$/, (name) => name.toUpperCase()),
    () => ({ isUnderstood: true }),
  ),
  wrongTrust("the key store as the trust store", (properties) => properties.get("ssl.keystore.location")!),
  wrongTrust(
    "the trust store of another CA",
    (properties) => properties.get("ssl.truststore.location")!.replace(/\bca\.(\w+)$/, "other_ca.$1"),
  ),
  wrongSection(
    "a JAAS file that is missing",
    ({ javaProperties }) => javaProperties.set(JAAS_FILE, "/missing/jaas.conf"),
  ),
  wrongSection(
    "a JAAS section without PLAIN",
    ({ jaasSections }, section) => jaasSections.set(section, [`${SCRAM_MODULE};`]),
  ),
  wrongSection(
    "a JAAS section with an unknown module",
    ({ jaasSections }, section) => jaasSections.set(section, ["com.example.LdapLoginModule required;"]),
  ),
  wrongSection(
    "a JAAS section with a misspelled name",
    ({ jaasSections }, section) =>
      jaasSections.set(section.replace("Server", "server_"), jaasSections.get(section)!).delete(section),
  ),
  ({ properties }) => {
    const name = [...properties.keys()].find((one) => properties.get(one)!.includes("user_bob"));
    if (name === undefined) return null;
    properties.set(name, properties.get(name)!.replace("user_bob", "users_bob"));
    return { description: "users_bob for user_bob", unsupported: name };
  },
  ({ properties }) => {
    if (!properties.delete("config.providers")) return null;
    return { description: "without config.providers", unsupported: "plain.sasl.jaas.config" };
  },
  ({ properties, listeners }) => {
    if (!/^(EXTERNAL|CLIENT)$/.test(listeners[0]!)) return null;
    const name = "listener.security.protocol.map";
    properties.set(name, properties.get(name)!.replace(/^[^,]*,/, ""));
    return { description: "the client listener is not in the protocol map" };
  },
  ({ properties, listeners }, { choices }) => {
    const name = choices.of([
      "create.topic.policy.class.name",
      "principal.builder.class",
      `${prefixOf(listeners[0]!)}principal.builder.class`,
    ]);
    properties.set(name, name.startsWith("create") ? "SecuredKafka$NoTopics" : "SecuredKafka$OneUser");
    return { description: `a Java class in ${name}`, unsupported: name };
  },
  ({ properties, javaProperties }, { choices }) => {
    // Each of these needs a JVM of its own.
    if (!properties.has("ssl.client.auth") || choices.of([false, true])) return null;
    javaProperties.set("com.sun.net.ssl.checkRevocation", "true").set("com.sun.security.enableCRLDP", "true");
    return { description: "revocation lists", unsupported: "com.sun.net.ssl.checkRevocation" };
  },
  ({ properties }) => {
    if (!properties.has("ssl.client.auth")) return null;
    properties.set("ssl.cipher.suites", "TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384");
    return { description: "a list of cipher suites", unsupported: "ssl.cipher.suites" };
  },
  ({ properties }) => {
    if (!properties.has("super.users")) return null;
    properties.set("super.users", `${properties.get("super.users")},User:carol`);
    return { description: "a comma in super.users" };
  },
];

export interface SecurityCase extends Deployment {
  readonly mistake: Mistake | null;
}

/** Returns a case of the deployment `seed`. Its variant 0 has no mistake, and each other variant another one. */
export function securityCase(
  { seed, variant }: { readonly seed: number; readonly variant: number },
  place: Place,
): SecurityCase {
  const choices = new Choices(`mistakes ${seed}`);
  const made = new Set<string>();
  while (true) {
    const deployment = deploymentOf(new Choices(`${seed}`), place);
    const mistake = variant === 0 ? null : choices.of(MISTAKES)(deployment, { choices, place });
    if (mistake !== null) made.add(mistake.description);
    if (made.size === variant) return { ...deployment, mistake };
  }
}
