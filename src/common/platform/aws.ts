/** The interface to AWS's credential providers, which read files, start programs and send requests themselves. */

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Set for temporary credentials. */
  readonly sessionToken?: string | undefined;
}

export interface IssuedCredentials extends AwsCredentials {
  /** The time at which the credentials expire; absent if they never expire. */
  readonly expiration?: Date | undefined;
}

/** The paths of `~/.aws/credentials` and `~/.aws/config`; null for a file that is not read. */
export interface ProfileFiles {
  readonly credentialsFile: string | null;
  readonly configFile: string | null;
}

/** The settings of each profile, by its name. Other sections have names of the form `services.NAME`. */
export type Profiles = Readonly<Record<string, Readonly<Record<string, string | undefined>> | undefined>>;

/** The settings for Amazon's token service (STS). A null field selects the default. */
export interface TokenService {
  readonly endpoint: string | null;
  readonly region: string | null;
}

export interface WebIdentity {
  readonly roleArn: string;
  readonly sessionName: string;
  readonly token: string;
}

export interface ContainerEndpoint {
  readonly url: string;
  readonly token: string | null;
}

/** The AWS services from which a profile may get its credentials. */
export interface ProfileServices {
  readonly tokenService: TokenService;
  readonly container: ContainerEndpoint | null;
  readonly instanceEndpoint: string | null;
}

/** AWS's credential providers. Results are not cached, and a failed call rejects with the provider's own error. */
export interface AwsProviders {
  profiles(files: ProfileFiles): Promise<Profiles>;
  ofProfile(name: string, files: ProfileFiles, services: ProfileServices): Promise<IssuedCredentials>;
  ofWebIdentity(identity: WebIdentity, service: TokenService): Promise<IssuedCredentials>;
  ofContainer(endpoint: ContainerEndpoint): Promise<IssuedCredentials>;
  ofInstance(endpoint: string): Promise<IssuedCredentials>;
}
