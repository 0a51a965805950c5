/** AWS's own credential providers. Each is loaded at its first use. */

import process from "node:process";
import type { AwsProviders, ContainerEndpoint, ProfileFiles } from "../aws.ts";

const TOKEN_SERVICE_MS = 10_000;
const CONTAINER_MS = 2_000;
/**
 * The timeout for the EC2 instance metadata service. It is short, because outside EC2 that address may never respond.
 */
const INSTANCE_MS = 1_000;
const RETRIES = 2;

export const awsProviders: AwsProviders = {
  async profiles(files) {
    const { parseKnownFiles } = await import("@smithy/core/config");
    return await parseKnownFiles(fileOptions(files));
  },

  async ofProfile(profile, files, { tokenService, container, instanceEndpoint }) {
    const { fromIni } = await import("@aws-sdk/credential-provider-ini");
    // Sets the endpoints through environment variables, not in `clientConfig`. An endpoint in `clientConfig` would
    // wrongly apply to the single sign-on requests too.
    setVariable("AWS_ENDPOINT_URL_STS", tokenService.endpoint);
    setVariable("AWS_EC2_METADATA_SERVICE_ENDPOINT", instanceEndpoint);
    return await fromIni({
      profile,
      ...fileOptions(files),
      ...(container === null ? {} : containerOptions(container)),
      clientConfig: { requestHandler: await requestHandler() },
      parentClientConfig: {
        profile,
        ...(tokenService.region === null ? {} : { region: tokenService.region }),
      },
    })();
  },

  async ofWebIdentity({ roleArn, sessionName, token }, { endpoint, region }) {
    const { fromWebToken } = await import("@aws-sdk/credential-provider-web-identity");
    return await fromWebToken({
      roleArn,
      roleSessionName: sessionName,
      webIdentityToken: token,
      clientConfig: {
        requestHandler: await requestHandler(),
        ...(endpoint === null ? {} : { endpoint }),
        ...(region === null ? {} : { region }),
      },
    })();
  },

  async ofContainer(container) {
    const { fromHttp } = await import("@aws-sdk/credential-provider-http");
    return await fromHttp({ ...containerOptions(container), timeout: CONTAINER_MS, maxRetries: RETRIES })();
  },

  async ofInstance(endpoint) {
    const { fromInstanceMetadata } = await import("@smithy/credential-provider-imds");
    setVariable("AWS_EC2_METADATA_SERVICE_ENDPOINT", endpoint);
    return await fromInstanceMetadata({ timeout: INSTANCE_MS, maxRetries: RETRIES })();
  },
};

/**
 * Returns the file options for a credential provider. A missing path becomes "", so that the provider does not fall
 * back to its default file.
 */
function fileOptions({ credentialsFile, configFile }: ProfileFiles) {
  return { filepath: credentialsFile ?? "", configFilepath: configFile ?? "", ignoreCache: true };
}

function containerOptions({ url, token }: ContainerEndpoint) {
  return {
    awsContainerCredentialsFullUri: url,
    awsContainerCredentialsRelativeUri: "",
    awsContainerAuthorizationToken: token ?? "",
    awsContainerAuthorizationTokenFile: "",
  };
}

/** Sets an environment variable, for settings that the credential providers read only from the environment. */
function setVariable(name: string, value: string | null): void {
  if (value !== null) process.env[name] = value;
}

/**
 * Returns a request handler based on `fetch`. This handler honours HTTPS_PROXY, just like the requests to the bucket.
 * The providers' default handler does not.
 */
async function requestHandler() {
  const { FetchHttpHandler } = await import("@smithy/fetch-http-handler");
  return new FetchHttpHandler({ requestTimeout: TOKEN_SERVICE_MS });
}
