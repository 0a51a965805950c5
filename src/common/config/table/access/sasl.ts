/** The broker configs for SASL authentication. Only those marked `acts` have an effect; Kerberos is not supported. */

import {
  boolean,
  choice,
  double,
  int,
  list,
  long,
  secret,
  securityClass,
  short,
  text,
} from "../../definition.ts";

const OWN_CREDENTIALS = "put the credentials in sasl.jaas.config, or set sasl.oauthbearer.token.endpoint.url";

export const saslConfigs = {
  "cluster.first.users": secret(
    "The initial users of a new cluster, one per line: NAME:PASSWORD, or in the syntax of Kafka's " +
      "--add-scram.",
    { acts: true, own: true },
  ),
  "cluster.first.users.file": text(
    "A file with the initial users, in the same format as cluster.first.users.",
    null,
    {
      acts: true,
      own: true,
    },
  ),
  "sasl.client.callback.handler.class": securityClass("The Java callback handler class of a SASL client.", {
    classes: [
      "authenticator.SaslClientCallbackHandler",
      "oauthbearer.internals.OAuthBearerSaslClientCallbackHandler",
    ],
    instead: OWN_CREDENTIALS,
  }),
  "sasl.enabled.mechanisms": list("The SASL mechanisms that a listener offers.", ["GSSAPI"], {
    update: "per-broker",
    acts: true,
  }),
  "sasl.jaas.config": secret("The JAAS login configuration for SASL connections.", {
    update: "per-broker",
    acts: true,
  }),
  "sasl.kerberos.kinit.cmd": text("The path of kinit.", "/usr/bin/kinit", { update: "per-broker" }),
  "sasl.kerberos.min.time.before.relogin": long("How long Kerberos waits between two logins.", 60_000, {
    unit: "ms",
    update: "per-broker",
  }),
  "sasl.kerberos.principal.to.local.rules": list("The rules that turn Kerberos principals into user names.", [
    "DEFAULT",
  ], { update: "per-broker" }),
  "sasl.kerberos.service.name": text("The Kerberos name of the brokers.", null, { update: "per-broker" }),
  "sasl.kerberos.ticket.renew.jitter": double(
    "The random jitter of the Kerberos ticket renewal time, as a fraction.",
    0.05,
    { update: "per-broker" },
  ),
  "sasl.kerberos.ticket.renew.window.factor": double(
    "The fraction of its lifetime after which a Kerberos ticket is renewed.",
    0.8,
    { update: "per-broker" },
  ),
  "sasl.login.callback.handler.class": securityClass("The Java callback handler class for logins.", {
    classes: [
      "oauthbearer.OAuthBearerLoginCallbackHandler",
      "oauthbearer.secured.OAuthBearerLoginCallbackHandler",
      "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler",
    ],
    instead: OWN_CREDENTIALS,
  }),
  "sasl.login.class": securityClass("The Java class that logs in.", {
    classes: ["authenticator.DefaultLogin", "oauthbearer.internals.OAuthBearerRefreshingLogin"],
    instead: OWN_CREDENTIALS,
  }),
  "sasl.login.connect.timeout.ms": int(
    "The connect timeout for the identity provider.",
    null,
  ),
  "sasl.login.read.timeout.ms": int("The read timeout for the identity provider.", null),
  "sasl.login.refresh.buffer.seconds": short(
    "The minimum time before its expiry at which a token is renewed.",
    300,
    { update: "per-broker" },
  ),
  "sasl.login.refresh.min.period.seconds": short(
    "The minimum time before a token is renewed.",
    60,
    { update: "per-broker" },
  ),
  "sasl.login.refresh.window.factor": double(
    "The fraction of its lifetime after which a token is renewed.",
    0.8,
    { update: "per-broker" },
  ),
  "sasl.login.refresh.window.jitter": double(
    "The random jitter of the token renewal time, as a fraction.",
    0.05,
    { update: "per-broker" },
  ),
  "sasl.login.retry.backoff.max.ms": long(
    "The maximum backoff between failed logins at the identity provider.",
    10_000,
  ),
  "sasl.login.retry.backoff.ms": long(
    "The initial backoff after a failed login at the identity provider.",
    100,
  ),
  "sasl.mechanism.controller.protocol": text("The SASL mechanism for connections to controllers.", "GSSAPI", {
    acts: true,
  }),
  "sasl.mechanism.inter.broker.protocol": text("The SASL mechanism among brokers.", "GSSAPI", {
    acts: true,
    update: "per-broker",
  }),
  "sasl.oauthbearer.assertion.algorithm": choice(
    "The algorithm that signs assertions to the identity provider.",
    "RS256",
    { choices: ["ES256", "RS256"], anyCase: true },
  ),
  "sasl.oauthbearer.assertion.claim.aud": text("The audience claim of assertions.", null),
  "sasl.oauthbearer.assertion.claim.exp.seconds": int("How many seconds an assertion is valid.", 300, {
    min: 0,
    max: 86_400,
  }),
  "sasl.oauthbearer.assertion.claim.iss": text("The issuer claim of assertions.", null),
  "sasl.oauthbearer.assertion.claim.jti.include": boolean("Whether assertions carry an id.", false),
  "sasl.oauthbearer.assertion.claim.nbf.seconds": int(
    "How many seconds before the current time an assertion becomes valid.",
    60,
    { min: 0, max: 3600 },
  ),
  "sasl.oauthbearer.assertion.claim.sub": text("The subject claim of assertions.", null),
  "sasl.oauthbearer.assertion.file": text("A file with a pre-generated assertion.", null),
  "sasl.oauthbearer.assertion.private.key.file": text("The file with the key that signs assertions.", null),
  "sasl.oauthbearer.assertion.private.key.passphrase": secret(
    "The passphrase of the key that signs assertions.",
  ),
  "sasl.oauthbearer.assertion.template.file": text(
    "A file with more headers and claims of assertions.",
    null,
  ),
  "sasl.oauthbearer.client.credentials.client.id": text("The client id at the identity provider.", null, {
    acts: true,
  }),
  "sasl.oauthbearer.client.credentials.client.secret": secret("The client secret at the identity provider.", {
    acts: true,
  }),
  "sasl.oauthbearer.clock.skew.seconds": int(
    "How many seconds the clocks of broker and identity provider may differ.",
    30,
    { acts: true },
  ),
  "sasl.oauthbearer.allow.unverified.audience": boolean(
    "Whether tokens are accepted when no expected audience is set.",
    false,
    { acts: true },
  ),
  "sasl.oauthbearer.allow.unverified.issuer": boolean(
    "Whether tokens are accepted when no expected issuer is set.",
    false,
    { acts: true },
  ),
  "sasl.oauthbearer.expected.audience": list(
    "The accepted audiences; a token must have at least one of them.",
    [],
    {
      acts: true,
    },
  ),
  "sasl.oauthbearer.expected.issuer": text("The issuer that a token must have.", null, { acts: true }),
  "sasl.oauthbearer.jwks.endpoint.refresh.ms": long(
    "How often the identity provider's keys are fetched.",
    3_600_000,
    { acts: true },
  ),
  "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": long(
    "The maximum backoff between failed fetches of keys.",
    10_000,
    { acts: true },
  ),
  "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms": long(
    "The initial backoff after a failed fetch of keys.",
    100,
    { acts: true },
  ),
  "sasl.oauthbearer.jwks.endpoint.url": text("The URL of the identity provider's keys (JWKS).", null, {
    acts: true,
  }),
  "sasl.oauthbearer.jwt.retriever.class": securityClass("The Java class that fetches tokens.", {
    classes: [
      "oauthbearer.DefaultJwtRetriever",
      "oauthbearer.ClientCredentialsJwtRetriever",
      "oauthbearer.FileJwtRetriever",
    ],
    hasDefault: true,
    instead: "set sasl.oauthbearer.token.endpoint.url with a client id and secret, or to a file",
  }),
  "sasl.oauthbearer.jwt.validator.class": securityClass("The Java class that checks tokens.", {
    classes: [
      "oauthbearer.DefaultJwtValidator",
      "oauthbearer.BrokerJwtValidator",
      "oauthbearer.ClientJwtValidator",
    ],
    hasDefault: true,
    instead: "check tokens with sasl.oauthbearer.jwks.endpoint.url",
  }),
  "sasl.oauthbearer.scope": text("The scope requested from the identity provider.", null, { acts: true }),
  "sasl.oauthbearer.scope.claim.name": text("The claim with a token's scope.", "scope"),
  "sasl.oauthbearer.sub.claim.name": text("The claim with a token's user.", "sub", { acts: true }),
  "sasl.oauthbearer.token.endpoint.url": text("The URL of the identity provider's token endpoint.", null, {
    acts: true,
  }),
  "sasl.server.callback.handler.class": securityClass("The Java callback handler class of a SASL server.", {
    classes: [
      "oauthbearer.OAuthBearerValidatorCallbackHandler",
      "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
      "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
      "plain.internals.PlainServerCallbackHandler",
      "scram.internals.ScramServerCallbackHandler",
    ],
    instead: 'create users with "sluice user", or check tokens with sasl.oauthbearer.jwks.endpoint.url',
    acts: true,
  }),
  "sasl.server.max.receive.size": int(
    "The longest SASL message that is accepted before authentication.",
    524_288,
    { unit: "bytes", acts: true },
  ),
} as const;
