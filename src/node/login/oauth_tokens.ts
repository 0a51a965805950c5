/** Verifies OAUTHBEARER tokens, as configured by Kafka's `sasl.oauthbearer.*` configs. */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { type ListenerScope, listenerSetting } from "../../config/listeners/listener_settings.ts";
import { UsageError } from "../../core/errors.ts";
import { pathOfFileUrl } from "../../core/text/file_url.ts";
import { savedText } from "../../core/text/text_file.ts";
import type { Platform } from "../../platform/platform.ts";
import { askProvider } from "../../security/sasl/oauth/identity_provider.ts";
import type { JaasEntry } from "../../security/sasl/jaas.ts";
import { signedTokens, unsecuredTokens } from "../../security/sasl/oauth/jwt.ts";
import type { CheckToken } from "../../security/sasl/oauth/oauth_bearer.ts";

/** The size limit for the key set of an identity provider. */
const MAX_KEYS_BYTES = 1024 * 1024;

/**
 * Creates the function that verifies OAuth tokens for a listener. Unsigned tokens are accepted only if no JWKS URL is
 * set and the listener has a JAAS config for OAUTHBEARER. (Kafka accepts them whenever no JWKS URL is set.) Throws
 * {@link UsageError} if the configs do not specify which tokens to trust.
 */
export function tokenCheck(
  config: BrokerConfig,
  scope: ListenerScope,
  { platform, jaas }: { readonly platform: Platform; readonly jaas: JaasEntry | null },
): CheckToken {
  const get = <Name extends Parameters<typeof listenerSetting>[1]>(name: Name) =>
    listenerSetting(config, name, scope);
  const url = get("sasl.oauthbearer.jwks.endpoint.url");
  if (url === null) return unsecuredCheck(jaas, platform);
  const audiences = get("sasl.oauthbearer.expected.audience");
  const issuer = get("sasl.oauthbearer.expected.issuer");
  if (audiences.length === 0 && !get("sasl.oauthbearer.allow.unverified.audience")) {
    throw missing("sasl.oauthbearer.expected.audience", "sasl.oauthbearer.allow.unverified.audience");
  }
  if (issuer === null && !get("sasl.oauthbearer.allow.unverified.issuer")) {
    throw missing("sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.allow.unverified.issuer");
  }
  return signedTokens({
    audiences,
    issuer,
    clockSkewSeconds: get("sasl.oauthbearer.clock.skew.seconds"),
    subjectClaim: get("sasl.oauthbearer.sub.claim.name"),
  }, {
    fetch: () => fetchKeys(url, { platform, jaas }),
    clock: platform.clock,
    timers: platform.timers,
    random: platform.random,
    refreshMs: get("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
    backoffMs: get("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
    maxBackoffMs: get("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
  });
}

function missing(name: string, instead: string): UsageError {
  return new UsageError(
    `${name} is not set, but OAUTHBEARER needs it to validate tokens; set it, or set ${instead}=true`,
  );
}

function unsecuredCheck(jaas: JaasEntry | null, { clock }: Platform): CheckToken {
  if (jaas === null) {
    throw new UsageError(
      "OAUTHBEARER cannot get the keys of the identity provider; set " +
        "sasl.oauthbearer.jwks.endpoint.url. For tests only, you can allow unsigned tokens instead: put " +
        "OAuthBearerLoginModule in the listener's JAAS config",
    );
  }
  const subjectClaim = jaas.options.get("unsecuredValidatorPrincipalClaimName") ?? "sub";
  const allowedSkewMs = Number(jaas.options.get("unsecuredValidatorAllowableClockSkewMs") ?? 0);
  return unsecuredTokens({ subjectClaim, allowedSkewMs }, clock);
}

async function fetchKeys(
  url: string,
  { platform, jaas }: { readonly platform: Platform; readonly jaas: JaasEntry | null },
): Promise<string> {
  if (url.startsWith("file:")) {
    const file = pathOfFileUrl(url);
    return savedText(file, platform.disk.readFile(file));
  }
  return await askProvider({ url, wanted: "the keys of tokens", maxBytes: MAX_KEYS_BYTES, jaas }, platform);
}
