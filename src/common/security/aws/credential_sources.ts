/** Reads the sources of AWS credentials from configs. A node loads the code that queries them only if it needs it. */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { UsageError } from "../../core/errors.ts";
import type { AwsCredentials, ContainerEndpoint, ProfileFiles, TokenService } from "../../platform/aws.ts";

export interface CredentialSources extends ProfileFiles {
  /** The credentials from the broker's configs; null if they come from another source. */
  readonly given: AwsCredentials | null;
  /** An IAM role that is assumed with a token from a file, as on EKS. */
  readonly webIdentity:
    | { readonly roleArn: string; readonly tokenFile: string; readonly sessionName: string }
    | null;
  readonly tokenService: TokenService;
  /** The name of the AWS profile; null selects the default profile. */
  readonly profile: string | null;
  /**
   * The container credentials endpoint. A token in `tokenFile` takes precedence over `token`, because the file is
   * renewed.
   */
  readonly container: ContainerEndpoint & { readonly tokenFile: string | null } | null;
  /** The metadata service of EC2; null when it is disabled. */
  readonly instanceEndpoint: string | null;
}

/** Returns the configured sources of AWS credentials. */
export function credentialSources(config: BrokerConfig): CredentialSources {
  const accessKeyId = config.get("remote.storage.access.key.id");
  const secretAccessKey = config.get("remote.storage.secret.access.key");
  const sessionToken = config.get("remote.storage.session.token") ?? undefined;
  const isGiven = accessKeyId !== null && secretAccessKey !== null;
  const containerUrl = config.get("remote.storage.container.credentials.url");
  return {
    given: isGiven ? { accessKeyId, secretAccessKey, sessionToken } : null,
    webIdentity: isGiven ? null : webIdentity(config),
    tokenService: {
      endpoint: config.get("remote.storage.sts.endpoint"),
      region: config.get("remote.storage.region"),
    },
    credentialsFile: config.get("remote.storage.credentials.file"),
    configFile: config.get("remote.storage.config.file"),
    profile: config.get("remote.storage.profile"),
    container: isGiven || containerUrl === null ? null : {
      url: containerUrl,
      tokenFile: config.get("remote.storage.container.token.file"),
      token: config.get("remote.storage.container.token"),
    },
    instanceEndpoint: isGiven ? null : config.get("remote.storage.instance.metadata.endpoint"),
  };
}

function webIdentity(config: BrokerConfig): CredentialSources["webIdentity"] {
  const tokenFile = config.get("remote.storage.web.identity.token.file");
  if (tokenFile === null) return null;
  const roleArn = config.get("remote.storage.role.arn");
  if (roleArn === null) {
    throw new UsageError(
      "remote.storage.role.arn is not set; set it to the role to assume with the web identity token in " +
        `${tokenFile}`,
    );
  }
  return { roleArn, tokenFile, sessionName: config.get("remote.storage.role.session.name") ?? "sluice" };
}
