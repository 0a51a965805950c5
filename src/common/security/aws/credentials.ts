/**
 * Finds the credentials for S3 and MSK. The sources are, in order of precedence: the configs, a web identity, the
 * profile, the container and the instance. Only the AWS provider of the chosen source is called.
 *
 * AWS's own provider chain is not used, because it tries the next source after a failure. That source may hold somebody
 * else's credentials.
 */

import { messageOf } from "../../core/errors.ts";
import type { Logger } from "../../core/logger.ts";
import { StoreError } from "../../core/store_error.ts";
import { textOfFile } from "../../core/text/text_file.ts";
import type {
  AwsCredentials,
  AwsProviders,
  ContainerEndpoint,
  IssuedCredentials,
  Profiles,
} from "../../platform/aws.ts";
import { DiskError } from "../../platform/disk.ts";
import type { Clock, Platform } from "../../platform/platform.ts";
import { within } from "../../platform/time/within.ts";
import type { CredentialSources } from "./credential_sources.ts";

/**
 * The timeout for getting credentials from any source. It is needed because `credential_process` has no timeout of its
 * own.
 */
const SOURCE_TIMEOUT_MS = 30_000;

interface FinderParts extends Pick<Platform, "disk" | "clock" | "timers"> {
  readonly aws: AwsProviders;
  readonly logger: Pick<Logger, "warn"> | null;
  /** The purpose of the credentials, for error messages; tiered storage by default. */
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

  /** Called when the object store reports expired credentials. Returns whether a retry may get different ones. */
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

/**
 * Credentials are renewed this long before they expire. For short-lived credentials, the margin is reduced to a quarter
 * of their lifetime.
 */
const RENEW_MS = 5 * 60_000;
/**
 * The delay before a failed renewal is retried. New credentials are also used for at least this long, even if they have
 * already expired when they arrive.
 */
const RETRY_MS = 10_000;

/** Caches credentials. They are renewed before they expire, and requests use the old ones meanwhile. */
class TemporaryCredentials {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, "warn"> | null;
  readonly #request: () => Promise<IssuedCredentials>;
  #credentials: AwsCredentials | null = null;
  /** The time at which renewal of the credentials begins, on the monotonic clock. */
  #renewFromMs = 0;
  #endMs = 0;
  #requesting: Promise<AwsCredentials> | null = null;

  /** `request` fetches new credentials, and rejects with StoreError if it fails. */
  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Pick<Logger, "warn"> | null },
    request: () => Promise<IssuedCredentials>,
  ) {
    this.#clock = clock;
    this.#logger = logger;
    this.#request = request;
  }

  /**
   * Returns valid credentials. Shortly before they expire, it also starts a renewal in the background. Throws
   * StoreError.
   */
  async get(): Promise<AwsCredentials> {
    const nowMs = this.#clock.monotonicMs();
    const credentials = nowMs < this.#endMs ? this.#credentials : null;
    if (credentials !== null && nowMs < this.#renewFromMs) return credentials;
    if (credentials === null) return await (this.#requesting ??= this.#renew());
    if (this.#requesting !== null) return credentials;
    this.#requesting = this.#renew();
    this.#requesting.catch((error) => {
      if (!(error instanceof StoreError)) throw error;
      this.#logger?.warn("could not renew the credentials for remote storage", { reason: error.message });
      this.#renewFromMs = this.#clock.monotonicMs() + RETRY_MS;
    });
    return credentials;
  }

  async #renew(): Promise<AwsCredentials> {
    const { accessKeyId, secretAccessKey, sessionToken, expiration } = await this.#request()
      .finally(() => this.#requesting = null);
    const lifetimeMs = (expiration?.getTime() || Infinity) - this.#clock.wallMs();
    const nowMs = this.#clock.monotonicMs();
    this.#endMs = nowMs + Math.max(lifetimeMs, RETRY_MS);
    this.#renewFromMs = this.#endMs - Math.min(RENEW_MS, lifetimeMs / 4);
    return this.#credentials = { accessKeyId, secretAccessKey, sessionToken };
  }

  /** Makes the next request fetch new credentials. */
  forget(): void {
    this.#credentials = null;
  }
}

// The settings of an AWS profile that determine how to reach a bucket. They come from `~/.aws/config` and
// `~/.aws/credentials`.

const DEFAULT_PROFILE = "default";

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

function profileIn(profiles: Profiles, wanted: string): Profile {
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
