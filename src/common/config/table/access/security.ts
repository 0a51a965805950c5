/** Authorization, delegation tokens and TLS. */

import { authorizer, principals } from "../../changes/rules.ts";
import { boolean, choice, list, long, secret, securityClass, text } from "../../definition.ts";

const STORE_TYPE =
  "Sluice detects whether a file is PEM, PKCS12 or JKS; the type PEM is rejected for a file in another " +
  "format.";

const OWN_TLS = "set ssl.keystore.location and ssl.truststore.location for the built-in TLS";

const ownTls = (...values: readonly string[]) => ({ values, instead: OWN_TLS });

export const securityConfigs = {
  "security.ignored.inputs": list(
    "The unsupported security inputs to go on without, by name: configs, environment variables and Java system " +
      "properties. Their protection is lost.",
    [],
    { acts: true, own: true },
  ),
  "authorizer.class.name": text(
    "The authorizer that enforces ACLs: Kafka's StandardAuthorizer, or none when it is empty.",
    "",
    { rule: authorizer, acts: true },
  ),
  "super.users": text(
    "The principals that may do everything, separated by semicolons, such as User:admin;User:ops.",
    "",
    { rule: principals, acts: true, own: true },
  ),
  "allow.everyone.if.no.acl.found": boolean(
    "Whether all users have full access to a resource that has no ACL.",
    false,
    { acts: true, own: true },
  ),
  "principal.builder.class": securityClass("The Java class that builds the principal of a connection.", {
    classes: ["authenticator.DefaultKafkaPrincipalBuilder"],
    hasDefault: true,
    instead: "name users with ssl.principal.mapping.rules or sasl.oauthbearer.sub.claim.name",
    update: "per-broker",
  }),
  "security.providers": text("Java classes that add security algorithms.", null, { builtIn: ownTls() }),
  "connections.max.reauth.ms": long(
    "The lifetime of a SASL session before the client must re-authenticate; 0 sets no limit.",
    0,
    { acts: true },
  ),
  "delegation.token.secret.key": secret(
    "The secret key of delegation tokens; without it they are disabled.",
    {
      acts: true,
    },
  ),
  "delegation.token.expiry.check.interval.ms": long(
    "How often expired delegation tokens are removed.",
    3_600_000,
    { min: 1, acts: true },
  ),
  "delegation.token.expiry.time.ms": long(
    "How long a delegation token is valid until it is renewed.",
    86_400_000,
    { min: 1, acts: true },
  ),
  "delegation.token.max.lifetime.ms": long("How long a delegation token can be renewed.", 604_800_000, {
    min: 1,
    acts: true,
  }),
  "ssl.allow.dn.changes": boolean("Whether a reloaded certificate may have a different subject.", false, {
    acts: true,
  }),
  "ssl.allow.san.changes": boolean(
    "Whether a reloaded certificate may omit subject alternative names of the old one.",
    false,
    { acts: true },
  ),
  "ssl.cipher.suites": list("The allowed cipher suites; empty uses the runtime's defaults.", [], {
    update: "per-broker",
    acts: true,
  }),
  "ssl.client.auth": choice("Whether a client certificate is required, requested or not used.", "none", {
    choices: ["required", "requested", "none"],
    update: "per-broker",
    acts: true,
  }),
  "ssl.enabled.protocols": list("The TLS versions that are allowed.", ["TLSv1.2", "TLSv1.3"], {
    update: "per-broker",
    acts: true,
  }),
  "ssl.endpoint.identification.algorithm": text(
    "The algorithm that verifies a server's host name against its certificate; empty disables the check.",
    "https",
    { update: "per-broker", acts: true },
  ),
  "ssl.engine.factory.class": securityClass("The Java class that makes TLS engines.", {
    classes: ["ssl.DefaultSslEngineFactory"],
    instead: OWN_TLS,
    update: "per-broker",
  }),
  "ssl.key.password": secret("The password of the private key.", { update: "per-broker", acts: true }),
  "ssl.keymanager.algorithm": text("The Java algorithm that picks keys.", "SunX509", {
    builtIn: ownTls("SunX509", "NewSunX509", "PKIX"),
    update: "per-broker",
  }),
  "ssl.keystore.certificate.chain": secret("The certificate chain as PEM text.", {
    update: "per-broker",
    acts: true,
  }),
  "ssl.keystore.key": secret("The private key as PEM text.", { update: "per-broker", acts: true }),
  "ssl.keystore.location": text("The file with the key and its certificates.", null, {
    update: "per-broker",
    acts: true,
  }),
  "ssl.keystore.password": secret("The password of the file with the key.", {
    update: "per-broker",
    acts: true,
  }),
  "ssl.keystore.type": text("The format of the file with the key.", "JKS", {
    update: "per-broker",
    acts: true,
    differs: STORE_TYPE,
  }),
  "ssl.principal.mapping.rules": text(
    "The rules that turn a certificate's subject into a user name.",
    "DEFAULT",
    { acts: true },
  ),
  "ssl.protocol": text("The newest TLS version that is used.", "TLSv1.3", {
    update: "per-broker",
    acts: true,
  }),
  "ssl.provider": text("The Java security provider of TLS.", null, {
    builtIn: ownTls("SunJSSE"),
    update: "per-broker",
  }),
  "ssl.secure.random.implementation": text("The Java random source of TLS.", null, { update: "per-broker" }),
  "ssl.trustmanager.algorithm": text("The Java algorithm that checks certificates.", "PKIX", {
    builtIn: ownTls("PKIX", "SunPKIX", "SunX509", "X509", "X.509"),
    update: "per-broker",
  }),
  "ssl.truststore.certificates": secret("The trusted certificates as PEM text.", {
    update: "per-broker",
    acts: true,
  }),
  "ssl.truststore.location": text("The file with the trusted certificates.", null, {
    update: "per-broker",
    acts: true,
  }),
  "ssl.truststore.password": secret("The password of the file with the trusted certificates.", {
    update: "per-broker",
    acts: true,
  }),
  "ssl.truststore.type": text("The format of the file with the trusted certificates.", "JKS", {
    update: "per-broker",
    acts: true,
    differs: STORE_TYPE,
  }),
} as const;
