/** The SASL part of a listener's plan, from Kafka's `sasl.*` configs for that listener and its mechanisms. */

import {
  type ListenerScope,
  listenerSetting,
  listenerSettingName,
} from "../../common/config/listeners/listener_settings.ts";
import { mechanismsOf, saslListeners } from "../../common/config/sources/jaas_file.ts";
import { JAAS_FILE_PROPERTY } from "../../common/config/sources/other_inputs.ts";
import { messageOf } from "../../common/core/errors.ts";
import { type JaasEntry, parseJaas } from "../../common/security/sasl/jaas.ts";
import { isSaslMechanism, SASL_MECHANISMS, type SaslMechanism } from "../../common/security/sasl/mechanisms.ts";
import { plainUserCount } from "../../common/security/sasl/plain.ts";
import type { SaslPlan, TokenPlan } from "./plan.ts";
import type { Planning } from "./planning.ts";

/** The SASL mechanisms that a listener offers by default. Kafka's default is Kerberos instead. */
const DEFAULT_MECHANISMS: readonly SaslMechanism[] = ["SCRAM-SHA-256", "SCRAM-SHA-512"];
const JWKS_URL = "sasl.oauthbearer.jwks.endpoint.url";
const ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
/** The options of a JAAS entry that Sluice honours if it accepts unsigned tokens. */
const UNSIGNED_OPTION =
  /^unsecured(Login|Validator(PrincipalClaimName|AllowableClockSkewMs|ScopeClaimName)$)/;

/** A JAAS entry with the name of its config. */
type NamedJaas = JaasEntry & { readonly name: string };

export function saslPlan(planning: Planning, listener: string): SaslPlan {
  const { config } = planning;
  const mechanisms = enabledMechanisms(planning, listener);
  const entries = new Map(
    mechanisms.map((mechanism) => [mechanism, jaasFor(planning, { listener, mechanism })]),
  );
  return {
    mechanisms,
    plainUsers: mechanisms.includes("PLAIN") ? plainUsers(planning, listener, entries) : null,
    tokens: mechanisms.includes("OAUTHBEARER")
      ? signedTokenPlan(planning, listener) ??
        unsignedTokenPlan(planning, listener, entries.get("OAUTHBEARER")!)
      : null,
    maxSessionMs: Object.fromEntries(
      mechanisms.map((
        mechanism,
      ) => [mechanism, listenerSetting(config, "connections.max.reauth.ms", { listener, mechanism })]),
    ),
    maxTokenBytes: listenerSetting(config, "sasl.server.max.receive.size", { listener }),
    refusalDelayMs: config.get("connection.failed.authentication.delay.ms"),
  };
}

function enabledMechanisms(
  { config, others, mistakes }: Planning,
  listener: string,
): readonly SaslMechanism[] {
  const configured = listenerSetting(config, "sasl.enabled.mechanisms", { listener });
  const expected = `one or more of ${SASL_MECHANISMS.join(", ")}`;
  if (configured !== config.defaultOf("sasl.enabled.mechanisms")) {
    const unknown = configured.find((one) => !isSaslMechanism(one));
    if (unknown !== undefined || configured.length === 0) {
      mistakes.push(
        `sasl.enabled.mechanisms: listener ${listener} does not support "${
          unknown ?? ""
        }"; expected ${expected}`,
      );
    }
    return configured.filter(isSaslMechanism);
  }
  // The default would admit other users than the inputs for another mechanism describe.
  const other = [
    ...["GSSAPI", "PLAIN", "OAUTHBEARER"]
      .map((mechanism) => listenerSettingName(config, "sasl.jaas.config", { listener, mechanism }))
      .filter((name) => /\.(gssapi|plain|oauthbearer)\.sasl\.jaas\.config$/.test(name)),
    ...[...config.statics.keys()].filter((name) => name.startsWith("sasl.kerberos.service.")),
    ...others.jaasFile?.modules.get(listener.toLowerCase())?.filter((module) => !mechanismsOf(module)) ?? [],
  ];
  if (other.length > 0) {
    mistakes.push(
      `sasl.enabled.mechanisms is not set, so listener ${listener} would offer SCRAM and ignore ${
        other[0]
      }; set it to ${expected}`,
    );
  }
  return DEFAULT_MECHANISMS;
}

/** Returns the JAAS entry of a listener for a mechanism; null if there is none. */
function jaasFor({ config, mistakes, unsupported }: Planning, scope: ListenerScope): NamedJaas | null {
  const text = listenerSetting(config, "sasl.jaas.config", scope);
  if (text === null) return null;
  const name = listenerSettingName(config, "sasl.jaas.config", scope);
  try {
    const entry = parseJaas(text, name);
    if (mechanismsOf(entry.module) === undefined) {
      const instead = "use Kafka's PlainLoginModule, ScramLoginModule or OAuthBearerLoginModule";
      unsupported.push({
        name,
        reason: `Sluice does not run Java, so it cannot use "${entry.module}"; ${instead}`,
      });
    }
    return { ...entry, name };
  } catch (error) {
    mistakes.push(messageOf(error));
    return null;
  }
}

/** PLAIN admits the users of the cluster only if no JAAS input could be meant to list its users. */
function plainUsers(
  { config, others, unsupported }: Planning,
  listener: string,
  entries: ReadonlyMap<SaslMechanism, NamedJaas | null>,
): JaasEntry | null {
  const jaas = entries.get("PLAIN") ?? null;
  if (jaas !== null && plainUserCount(jaas) > 0) return jaas;
  const instead =
    `list them as user_NAME="PASSWORD", because listener ${listener} would admit all users of the cluster`;
  const { jaasFile } = others;
  if (jaas !== null) unsupported.push({ name: jaas.name, reason: `it has no users for PLAIN; ${instead}` });
  else if (jaasFile?.problem === null) {
    const modules = jaasFile.modules.get(listener.toLowerCase()) ?? [];
    const found = modules.length === 0 ? "no section KafkaServer" : `only ${modules.join(" and ")}`;
    const reason =
      `the JAAS file ${jaasFile.path} has ${found}, and no PlainLoginModule with users; ${instead}`;
    unsupported.push({ name: JAAS_FILE_PROPERTY, reason });
  } else {
    for (const mechanism of SASL_MECHANISMS.filter((one) => !entries.has(one))) {
      const name = listenerSettingName(config, "sasl.jaas.config", { listener, mechanism });
      if (!name.includes(`.${mechanism.toLowerCase()}.`)) continue;
      const reason = `listener ${listener} offers PLAIN to all users of the cluster, and not ${mechanism}; ` +
        `add ${mechanism} to its sasl.enabled.mechanisms`;
      unsupported.push({ name, reason });
    }
  }
  return null;
}

/** Returns the plan for tokens that an identity provider has signed; null if the listener has no provider. */
export function signedTokenPlan(planning: Planning, listener: string): TokenPlan | null {
  const scope = { listener, mechanism: "OAUTHBEARER" };
  const get = <Name extends Parameters<typeof listenerSetting>[1]>(name: Name) =>
    listenerSetting(planning.config, name, scope);
  const url = get(JWKS_URL);
  if (url === null) return null;
  const allowedUrls = planning.others.javaProperties.get(ALLOWED_URLS)?.split(",").map((one) => one.trim());
  if (!/^(https?|file):/i.test(url)) {
    planning.mistakes.push(`${JWKS_URL}: invalid URL "${url}"; expected https:, http: or file:`);
  } else if (allowedUrls?.includes(url) === false) {
    planning.mistakes.push(`${JWKS_URL}: "${url}" is not allowed; add it to ${ALLOWED_URLS}`);
  }
  const audiences = get("sasl.oauthbearer.expected.audience");
  const issuer = get("sasl.oauthbearer.expected.issuer");
  const unverified = {
    audience: audiences.length === 0 && !get("sasl.oauthbearer.allow.unverified.audience"),
    issuer: issuer === null && !get("sasl.oauthbearer.allow.unverified.issuer"),
  };
  for (const [claim, isMissing] of Object.entries(unverified)) {
    if (!isMissing) continue;
    planning.mistakes.push(
      `sasl.oauthbearer.expected.${claim} is not set, but OAUTHBEARER needs it to validate tokens; set it, or set ` +
        `sasl.oauthbearer.allow.unverified.${claim}=true`,
    );
  }
  return {
    isSigned: true,
    rules: {
      audiences,
      issuer,
      clockSkewSeconds: get("sasl.oauthbearer.clock.skew.seconds"),
      subjectClaim: get("sasl.oauthbearer.sub.claim.name"),
    },
    keys: {
      url,
      jaas: jaasFor(planning, scope),
      refreshMs: get("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
      backoffMs: get("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
      maxBackoffMs: get("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    },
  };
}

/** Anyone can make an unsigned token, so only a listener's own OAuth module allows them, and only on its own. */
function unsignedTokenPlan(
  { config, mistakes }: Planning,
  listener: string,
  jaas: NamedJaas | null,
): TokenPlan | null {
  const scope = { listener, mechanism: "OAUTHBEARER" };
  const start =
    `listener ${listener}: OAUTHBEARER cannot get the keys of the identity provider; set ${JWKS_URL}.`;
  const isShared = jaas?.name === "sasl.jaas.config" && saslListeners(config).length > 1;
  if (jaas?.module !== "OAuthBearerLoginModule" || isShared) {
    mistakes.push(
      `${start} For tests only, you can allow unsigned tokens instead: put OAuthBearerLoginModule in ` +
        `listener.name.${listener.toLowerCase()}.oauthbearer.sasl.jaas.config`,
    );
    return null;
  }
  const handler = listenerSetting(config, "sasl.server.callback.handler.class", scope);
  const [obstacle] = [
    ...handler && !handler.endsWith(".OAuthBearerUnsecuredValidatorCallbackHandler")
      ? ["sasl.server.callback.handler.class"]
      : [],
    ...(["sasl.oauthbearer.expected.audience", "sasl.oauthbearer.expected.issuer"] as const)
      .filter((name) => listenerSetting(config, name, scope)?.length),
    ...[...jaas.options.keys()].filter((name) => !UNSIGNED_OPTION.test(name)).map((name) =>
      `the JAAS option ${name}`
    ),
  ];
  if (obstacle !== undefined) mistakes.push(`${start} Unsigned tokens would bypass ${obstacle}`);
  const subjectClaim = jaas.options.get("unsecuredValidatorPrincipalClaimName") ?? "sub";
  const allowedSkewMs = Number(jaas.options.get("unsecuredValidatorAllowableClockSkewMs") ?? 0);
  return { isSigned: false, rules: { subjectClaim, allowedSkewMs } };
}
