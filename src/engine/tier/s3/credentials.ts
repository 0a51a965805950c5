/**
 * Finds the credentials for S3 and MSK. The sources are, in order of precedence: the configs, a web identity, the
 * profile, the container and the instance. Only the AWS provider of the chosen source is called.
 *
 * AWS's own provider chain is not used, because it tries the next source after a failure. That source may hold somebody
 * else's credentials.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { textOfFile } from "../../../common/core/text/text_file.ts";
import type {
  AwsCredentials,
  AwsProviders,
  ContainerEndpoint,
  IssuedCredentials,
  ProfileFiles,
  TokenService,
} from "../../../common/platform/aws.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { StoreError } from "../store/object_store.ts";
import { DEFAULT_PROFILE, type Profile, profileIn } from "./profile.ts";
import { TemporaryCredentials } from "./temporary_credentials.ts";

/**
 * The timeout for getting credentials from any source. It is needed because `credential_process` has no timeout of its
 * own.
 */
const SOURCE_TIMEOUT_MS = 30_000;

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

interface FinderParts extends Pick<Platform, "disk" | "clock" | "timers"> {
  readonly aws: AwsProviders;
  readonly logger: Pick<Logger, "warn"> | null;
  /** The purpose of the credentials, for error messages; remote storage by default. */
  readonly purpose?: string;
}

export class CredentialFinder {
  readonly #sources: CredentialSources;
  readonly #parts: FinderParts;
  /**
   * The cached credentials, with the content of the profile files at the time of caching. If the files change, the
   * cache is invalid.
   */
  #cached: { readonly files: string; readonly credentials: TemporaryCredentials } | null = null;

  constructor(sources: CredentialSources, parts: FinderParts) {
    this.#sources = sources;
    this.#parts = parts;
  }

  /**
   * Returns the current credentials. Rereads the profile files on each call, because other programs may rewrite them at
   * any time. Throws StoreError.
   */
  async find(): Promise<AwsCredentials> {
    if (this.#sources.given !== null) return this.#sources.given;
    const files = this.#usesProfile ? this.#readProfileFiles() : "";
    if (this.#cached?.files !== files) {
      this.#cached = { files, credentials: new TemporaryCredentials(this.#parts, () => this.#request()) };
    }
    return await this.#cached.credentials.get();
  }

  /** Called when the store reports expired credentials. Returns whether a retry may get different ones. */
  renew(): boolean {
    this.#cached?.credentials.forget();
    return this.#sources.given === null;
  }

  /** Reads the AWS profile. Returns null if configured keys or a web identity take precedence. Throws StoreError. */
  async profile(): Promise<Profile | null> {
    if (!this.#usesProfile) return null;
    const profiles = this.#readProfileFiles() === "" ? {} : await this.#parts.aws.profiles(this.#sources);
    return profileIn(profiles, this.#sources.profile ?? DEFAULT_PROFILE);
  }

  get #purpose(): string {
    return this.#parts.purpose ?? "remote storage";
  }

  get #usesProfile(): boolean {
    return this.#sources.given === null && this.#sources.webIdentity === null;
  }

  async #request(): Promise<IssuedCredentials> {
    const { aws } = this.#parts;
    const { webIdentity, tokenService, container, instanceEndpoint } = this.#sources;
    if (webIdentity !== null) {
      const identity = { ...webIdentity, token: this.#read(webIdentity.tokenFile).trim() };
      return await this.#withTimeout(
        `credentials of ${identity.roleArn}`,
        aws.ofWebIdentity(identity, tokenService),
      );
    }
    const profile = (await this.profile())!;
    if (profile.hasSource) return await this.#ofProfile(profile);
    const files = this.#profileFiles.join(" or ") || "any file";
    const noProfile = `the profile "${profile.name}" has no credentials in ${files}`;
    if (profile.name !== DEFAULT_PROFILE) throw new StoreError(noProfile);
    if (container !== null) {
      const what = `credentials of the container from ${container.url}`;
      return await this.#withTimeout(what, aws.ofContainer(this.#container()!));
    }
    const none =
      `found no credentials for ${this.#purpose}. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not ` +
      `set; AWS_WEB_IDENTITY_TOKEN_FILE is not set; ${noProfile}; AWS_CONTAINER_CREDENTIALS_FULL_URI is ` +
      "not set; instance metadata";
    if (instanceEndpoint === null) throw new StoreError(`${none} is disabled`);
    return await this.#withTimeout(`${none} at ${instanceEndpoint}`, aws.ofInstance(instanceEndpoint));
  }

  #ofProfile({ name, credentialSource }: Profile): Promise<IssuedCredentials> {
    const what = `credentials of the profile "${name}"`;
    const { tokenService, instanceEndpoint } = this.#sources;
    const usesInstance = credentialSource === "Ec2InstanceMetadata";
    // Rejects a profile whose `credential_source` is the instance metadata service, if AWS_EC2_METADATA_DISABLED is
    // set. AWS's own provider would ignore that variable and call the service.
    if (usesInstance && instanceEndpoint === null) {
      throw new StoreError(
        `${what}: credential_source=${credentialSource} cannot be used, because the EC2 instance ` +
          "metadata service is disabled",
      );
    }
    const services = {
      tokenService,
      container: credentialSource === "EcsContainer" ? this.#container() : null,
      instanceEndpoint: usesInstance ? instanceEndpoint : null,
    };
    return this.#withTimeout(what, this.#parts.aws.ofProfile(name, this.#sources, services));
  }

  #container(): ContainerEndpoint | null {
    const { container } = this.#sources;
    if (container === null || container.tokenFile === null) return container;
    return { url: container.url, token: this.#read(container.tokenFile).trim() };
  }

  async #withTimeout(what: string, pending: Promise<IssuedCredentials>): Promise<IssuedCredentials> {
    try {
      const issued = await within(this.#parts.timers, SOURCE_TIMEOUT_MS, pending);
      if (issued === null) throw new Error(`no response within ${SOURCE_TIMEOUT_MS} ms`);
      return issued;
    } catch (error) {
      throw new StoreError(`${what}: ${messageOf(error).replace(/\s+/g, " ").trim()}`);
    }
  }

  get #profileFiles(): string[] {
    return [this.#sources.credentialsFile, this.#sources.configFile].filter((file) => file !== null);
  }

  /**
   * Returns the content of the profile files, and throws if one is unreadable or badly encoded. AWS's providers would
   * silently treat such a file as empty.
   */
  #readProfileFiles(): string {
    return this.#profileFiles.filter((file) => this.#parts.disk.exists(file)).map((file) => {
      const text = this.#read(file);
      if (!/\r[^\r\n]/.test(text)) return text;
      throw new StoreError(`${file} has CR line endings; save it with LF or CRLF`);
    }).join("\n");
  }

  #read(file: string): string {
    try {
      const bytes = this.#parts.disk.readFile(file);
      const text = bytes.includes(0) ? null : textOfFile(bytes);
      if (text === null) throw new StoreError(`${file} is not UTF-8; save it as UTF-8`);
      return text;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new StoreError(`credentials for ${this.#purpose}: ${error.message}`);
    }
  }
}
