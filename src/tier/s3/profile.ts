/** The settings of a profile in `~/.aws/config` and `~/.aws/credentials` that decide how a bucket is reached. */

import type { Profiles } from "../../platform/aws.ts";

export const DEFAULT_PROFILE = "default";

/** The settings that select a source of credentials, even if that source is not completely configured. */
const SOURCE_SETTING =
  /^(aws_access_key_id|role_arn|source_profile|web_identity_token_file|login_session|credential_|sso_)/;

export interface Profile {
  /** The name by which the providers know the profile. */
  readonly name: string;
  readonly hasSource: boolean;
  /** The `credential_source` at the end of its chain of roles. */
  readonly credentialSource: string | undefined;
  readonly region: string | undefined;
  /** The URL of its S3 service. */
  readonly endpoint: string | undefined;
}

export function profileIn(profiles: Profiles, wanted: string): Profile {
  const hasSource = (name: string) =>
    Object.keys(profiles[name] ?? {}).some((key) => SOURCE_SETTING.test(key));
  // The credentials file may have `[profile NAME]`, which AWS allows only in the config file.
  const name = !hasSource(wanted) && hasSource(`profile.${wanted}`) ? `profile.${wanted}` : wanted;
  const chain = new Set([name]);
  for (const link of chain) chain.add(profiles[link]?.["source_profile"] ?? link);
  const settings = profiles[wanted] ?? {};
  return {
    name,
    hasSource: hasSource(name),
    credentialSource: profiles[[...chain].at(-1)!]?.["credential_source"],
    region: settings["region"],
    endpoint: profiles[`services.${settings["services"]}`]?.["s3.endpoint_url"] ?? settings["endpoint_url"],
  };
}
