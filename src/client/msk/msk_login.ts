/**
 * The IAM login of Amazon MSK. It uses SASL OAUTHBEARER, and the token is a presigned URL. The client never sends a
 * request to that URL.
 */

import { awsSettings } from "../../common/config/sources/aws_variables.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import type { ClientConfig } from "../../common/config/client_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { VERSION } from "../../common/core/version.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { parseJaas } from "../../common/security/sasl/jaas.ts";
import { bearerLogin } from "../../common/security/sasl/oauth/oauth_login.ts";
import { credentialSources } from "../../common/security/aws/credential_sources.ts";
import { CredentialFinder } from "../../common/security/aws/credentials.ts";
import { encodeQuery, presignedUrl, type SigningOptions } from "../../common/security/aws/signature.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { Process } from "../../common/platform/process.ts";

/** The lifetime of a login token: the longest that MSK accepts. */
const LIFETIME_SECONDS = 900;
/** Extracts the AWS region from the host name of an MSK broker. */
const BROKER_NAME = /\.kafka(?:-serverless)?\.([a-z0-9-]+)\.amazonaws\.com(?:\.cn)?$/i;

export async function mskToken(options: SigningOptions): Promise<string> {
  const url = new URL(`https://kafka.${options.region}.amazonaws.com/?Action=kafka-cluster:Connect`);
  const signed = await presignedUrl(url, { ...options, service: "kafka-cluster", seconds: LIFETIME_SECONDS });
  const token = encodeUtf8(`${signed}&${encodeQuery([["User-Agent", `sluice/${VERSION}`]])}`);
  return token.toBase64({ alphabet: "base64url", omitPadding: true });
}

/** The AWS settings of a process without a broker config. */
export function settingsOfEnvironment(process: Pick<Process, "environment">): BrokerConfig {
  return BrokerConfig.of(Object.fromEntries(awsSettings(process.environment())));
}

/**
 * Creates the IAM login for MSK. It finds credentials in the same places as the AWS tools do. Throws {@link UsageError}
 * for unsupported JAAS options.
 */
export function mskLogin(
  config: ClientConfig,
  { platform, settings }: { readonly platform: Platform; readonly settings: BrokerConfig },
): ClientLogin {
  const { aws } = platform;
  if (aws === undefined) throw new UsageError("MSK IAM authentication is not supported on this platform");
  const profile = profileOf(config);
  const sources = {
    ...credentialSources(settings),
    ...profile !== undefined && { profile, given: null, webIdentity: null },
  };
  const finder = new CredentialFinder(sources, { ...platform, aws, logger: null, purpose: "Amazon MSK" });
  return bearerLogin(async (server) => {
    const region = BROKER_NAME.exec(server?.host ?? "")?.[1] ?? settings.get("remote.storage.region") ??
      (await finder.profile())?.region;
    if (region === undefined) {
      throw new Error(
        "the AWS region for Amazon MSK is unknown, because the broker's host name does not " +
          "contain it; set AWS_REGION",
      );
    }
    return mskToken({ credentials: await finder.find(), region, nowMs: platform.clock.wallMs() });
  }, platform);
}

/**
 * Returns the AWS profile that `sasl.jaas.config` names. Throws for any other JAAS option. If such an option were
 * ignored, the client could log in with the wrong identity.
 */
function profileOf(config: ClientConfig): string | undefined {
  const jaas = config.get("sasl.jaas.config");
  const options = jaas === null ? new Map<string, string>() : parseJaas(jaas, "sasl.jaas.config").options;
  const other = [...options.keys()].find((name) => name !== "awsProfileName");
  if (other === undefined) return options.get("awsProfileName");
  throw new UsageError(
    `sasl.jaas.config: unsupported option ${other} for IAM authentication; only awsProfileName is supported. ` +
      "To assume a role, set role_arn in that AWS profile",
  );
}
