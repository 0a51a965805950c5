/** AWS's own credential providers. Each is loaded at its first use. */

import process from "node:process";
import type { AwsProviders, ContainerEndpoint, ProfileFiles } from "../aws.ts";
import { bodyOf } from "../http_body.ts";
import { SilenceTimer } from "../time/silence_timer.ts";
import { httpClient } from "./http/http_client.ts";
import { systemTimers } from "./system_time.ts";

const TOKEN_SERVICE_MS = 10_000;
const CONTAINER_MS = 2_000;
/**
 * The timeout for the EC2 instance metadata service. It is short, because outside EC2 that address may never respond.
 */
const INSTANCE_MS = 1_000;
const RETRIES = 2;
const MAX_RESPONSE_BYTES = 1024 * 1024;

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
      clientConfig: { requestHandler },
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
        requestHandler,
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

/** A request in the form of the AWS SDK. */
interface SdkRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Record<string, string>;
  readonly headers: Record<string, string>;
  readonly body?: BodyInit;
}

/** Sends the providers' requests with Sluice's HTTP client, because their default handler ignores HTTPS_PROXY. */
const requestHandler = {
  async handle({ method, protocol, hostname, port, path, query, headers, body }: SdkRequest) {
    const url = new URL(`${protocol}//${hostname}${port ? `:${port}` : ""}${path}`);
    url.search = String(new URLSearchParams(query));
    const timer = new SilenceTimer(systemTimers, TOKEN_SERVICE_MS);
    try {
      const request = new Request(url, { method, headers, body: body || null, signal: timer.signal });
      const response = await httpClient.fetch(request, { onProgress: timer.onProgress });
      const content = await bodyOf(response, MAX_RESPONSE_BYTES);
      return {
        response: {
          statusCode: response.status,
          headers: Object.fromEntries(response.headers),
          body: content,
        },
      };
    } catch (error) {
      // The SDK retries an error with this name.
      throw timer.signal.aborted ? Object.assign(timer.signal.reason, { name: "TimeoutError" }) : error;
    } finally {
      timer.cancel();
    }
  },
};
