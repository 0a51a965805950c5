/**
 * The settings of an AWS profile that determine how to reach a bucket. They come from `~/.aws/config` and
 * `~/.aws/credentials`.
 */

import type { Profiles } from "../../../common/platform/aws.ts";

export const DEFAULT_PROFILE = "default";

/**
 * Matches the profile settings that say where credentials come from. One such setting is enough for
 * `Profile.hasSource`, even if the profile is otherwise incomplete.
 */
const SOURCE_SETTING =
  /^(aws_access_key_id|role_arn|source_profile|web_identity_token_file|login_session|credential_|sso_)/;

export interface Profile {
  /** The profile name to pass to AWS's credential providers. */
  readonly name: string;
  readonly hasSource: boolean;
  /** The `credential_source` of the last profile in the `source_profile` chain. */
  readonly credentialSource: string | undefined;
  readonly region: string | undefined;
  /** The S3 endpoint URL that the profile configures. */
  readonly endpoint: string | undefined;
}

export function profileIn(profiles: Profiles, wanted: string): Profile {
  const hasSource = (name: string) =>
    Object.keys(profiles[name] ?? {}).some((key) => SOURCE_SETTING.test(key));
  // Also accepts a section `[profile NAME]` in the credentials file, although AWS allows that form only in the config
  // file.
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
