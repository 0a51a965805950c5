/** Maps the environment variables of the AWS tools to the configs of tiered storage. */

import type { BrokerConfigName } from "../table.ts";

/** For each config, the variables that may contain its value; the first variable that is set wins. */
const variables: readonly (readonly [BrokerConfigName, readonly string[]])[] = [
  ["remote.storage.endpoint", ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]],
  ["remote.storage.region", ["AWS_REGION", "AWS_DEFAULT_REGION"]],
  ["remote.storage.access.key.id", ["AWS_ACCESS_KEY_ID"]],
  ["remote.storage.secret.access.key", ["AWS_SECRET_ACCESS_KEY"]],
  ["remote.storage.session.token", ["AWS_SESSION_TOKEN"]],
  ["remote.storage.credentials.file", ["AWS_SHARED_CREDENTIALS_FILE"]],
  ["remote.storage.config.file", ["AWS_CONFIG_FILE"]],
  ["remote.storage.ca.file", ["AWS_CA_BUNDLE"]],
  ["remote.storage.profile", ["AWS_PROFILE"]],
  ["remote.storage.role.arn", ["AWS_ROLE_ARN"]],
  ["remote.storage.role.session.name", ["AWS_ROLE_SESSION_NAME"]],
  ["remote.storage.web.identity.token.file", ["AWS_WEB_IDENTITY_TOKEN_FILE"]],
  ["remote.storage.sts.endpoint", ["AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"]],
  ["remote.storage.container.credentials.url", ["AWS_CONTAINER_CREDENTIALS_FULL_URI"]],
  ["remote.storage.container.token.file", ["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"]],
  ["remote.storage.container.token", ["AWS_CONTAINER_AUTHORIZATION_TOKEN"]],
  ["remote.storage.instance.metadata.endpoint", ["AWS_EC2_METADATA_SERVICE_ENDPOINT"]],
];

/** The base URL for AWS_CONTAINER_CREDENTIALS_RELATIVE_URI, which contains only a path. */
const CONTAINER_ENDPOINT = "http://169.254.170.2";
const INSTANCE_ENDPOINTS = { ipv4: "http://169.254.169.254", ipv6: "http://[fd00:ec2::254]" } as const;

/** Converts the AWS environment variables to configs. For unset variables, it uses the defaults of the AWS tools. */
export function awsSettings(
  environment: Readonly<Record<string, string | undefined>>,
): [BrokerConfigName, string][] {
  const valueOf = (variable: string) => environment[variable] || undefined;
  const settings = new Map<BrokerConfigName, string>();
  const home = valueOf("HOME") ?? valueOf("USERPROFILE");
  if (home !== undefined) {
    settings.set("remote.storage.credentials.file", `${home}/.aws/credentials`);
    settings.set("remote.storage.config.file", `${home}/.aws/config`);
  }
  const mode = valueOf("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE")?.toLowerCase();
  settings.set(
    "remote.storage.instance.metadata.endpoint",
    INSTANCE_ENDPOINTS[mode === "ipv6" ? mode : "ipv4"],
  );
  for (const [name, from] of variables) {
    const text = from.map(valueOf).find((one) => one !== undefined);
    if (text !== undefined) settings.set(name, text);
  }
  const path = valueOf("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (path !== undefined) {
    settings.set("remote.storage.container.credentials.url", CONTAINER_ENDPOINT + path);
  }
  if (valueOf("AWS_EC2_METADATA_DISABLED")?.toLowerCase() === "true") {
    settings.delete("remote.storage.instance.metadata.endpoint");
  }
  return [...settings];
}
