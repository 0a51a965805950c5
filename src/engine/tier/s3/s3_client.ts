/**
 * Sends requests to S3 or a compatible service. Retries a request after a network error, a timeout, throttling or a
 * server error. Also retries, with corrected values, if the request had a wrong region, a wrong time or expired
 * credentials.
 */

import { Buffer } from "node:buffer";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { SilenceTimer } from "../../../common/platform/time/silence_timer.ts";
import type { ExtraAuthorities, Http } from "../../../common/platform/http.ts";
import { bodyOf, checkEnd } from "../../../common/platform/http_body.ts";
import type { Clock, Platform, Random, Timers } from "../../../common/platform/platform.ts";
import { CorruptObjectError, StoreError } from "../store/object_store.ts";
import { type ChecksumKind, hexChecksum, isShared } from "../store/transfers.ts";
import type { CredentialFinder } from "../../../common/security/aws/credentials.ts";
import { encodeKey, encodeQuery, signedHeaders } from "../../../common/security/aws/signature.ts";
import { rootOf, textIn } from "./xml.ts";

const DEFAULT_REGION = "us-east-1";

export const CHECKSUM_HEADERS: Readonly<Record<ChecksumKind, string>> = {
  crc32c: "x-amz-checksum-crc32c",
  md5: "content-md5",
};

/** The service has refused a body, because it does not match its checksum. */
export class BadChecksumError extends StoreError {}

export interface S3ClientOptions extends Pick<Platform, "applyInThread"> {
  readonly http: Pick<Http, "fetch" | "receive">;
  readonly trust?: ExtraAuthorities | null;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly bucket: string;
  /**
   * Returns the bucket's region and endpoint; undefined selects Amazon's default. The client caches the first result.
   * Throws StoreError.
   */
  readonly locate: () => Promise<
    { readonly region: string | undefined; readonly endpoint: string | undefined }
  >;
  /** Whether the bucket name goes into the URL's path instead of its host name. */
  readonly isPathStyle: boolean;
  readonly credentials: Pick<CredentialFinder, "find" | "renew">;
}

export interface S3Request {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** The object key; empty for a request to the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The header with the body's checksum. The default is Content-MD5, which all services accept and Object Lock needs. */
  readonly checksum?: Readonly<Record<string, string>>;
  /** The maximum size of the response; 64 MiB by default. */
  readonly maxBytes?: number;
  /**
   * A buffer for the response. It must have exactly the response's size. The client may ignore it and return a
   * different buffer.
   */
  readonly into?: Uint8Array | undefined;
  /** Optional limits for this request, which replace {@link TRIES} and {@link TIMEOUT_MS}. */
  readonly tries?: number;
  readonly timeoutMs?: number;
  /** For a request that can fail after status 200 has been sent: the XML element that confirms its success. */
  readonly confirmation?: string;
}

export interface S3Response {
  readonly body: Uint8Array;
  readonly etag: string | null;
  /** The CRC-32C with which the service confirms an upload. */
  readonly crc32c: string | null;
  /** The byte range of the object that the response holds; null for the whole object. */
  readonly range: string | null;
}

/** The maximum number of attempts for a request, and how long an attempt may be silent, in milliseconds. */
const TRIES = 5;
const TIMEOUT_MS = 60_000;
/** One timeout may be a dead connection. After this many, the service hangs or is too slow, which must be reported. */
const MAX_TIMEOUTS = 2;
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;
/** The limit for the body of an error response. */
const MAX_ERROR_BYTES = 64 * 1024;
/** The error codes for a body that has changed in transit. The second one is MinIO's. */
const BAD_CHECKSUM_CODES: ReadonlySet<string> = new Set(["BadDigest", "XAmzContentChecksumMismatch"]);
/** Error codes that are retriable, in addition to the retriable statuses. */
const RETRIABLE_CODES: ReadonlySet<string> = new Set([
  "RequestTimeout",
  "OperationAborted",
  "IncompleteBody",
  ...BAD_CHECKSUM_CODES,
]);
/** The statuses with which a service rejects a request for a wrong region. */
const WRONG_REGION: ReadonlySet<number> = new Set([301, 307, 400]);
const EXPIRED_CREDENTIAL_CODES: ReadonlySet<string> = new Set([
  "ExpiredToken",
  "InvalidToken",
  "TokenRefreshRequired",
]);
/**
 * If the local clock and the service's clock differ by at least this much, the client adjusts the time in its requests.
 * Services tolerate smaller differences.
 */
const SKEW_MS = 60_000;
const BACKOFF = { firstMs: 200, maxMs: 5_000 };
/** The minimum back-off after status 429: R2 and Google Cloud Storage accept one write per key per second. */
const THROTTLED_MS = 1_000;

/** The region, endpoint and clock offset of the service, which are needed to sign a request. */
interface SigningTarget {
  /** The endpoint URL of the service; undefined for Amazon S3. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /** How far the service's clock is ahead of this machine's. */
  readonly aheadMs: number;
}

export class S3Client {
  readonly #options: S3ClientOptions;
  #target: SigningTarget | null = null;

  constructor(options: S3ClientOptions) {
    this.#options = options;
  }

  /** Resolves when the whole response has arrived. Throws StoreError. */
  async send(request: S3Request): Promise<S3Response> {
    const { timers, random } = this.#options;
    const { body, tries = TRIES } = request;
    const checksum = request.checksum ??
      (body && { [CHECKSUM_HEADERS.md5]: await this.checksum("md5", body) });
    const checked = { ...request, headers: { ...request.headers, ...checksum } };
    let timeouts = 0;
    for (let attempt = 1;; attempt++) {
      const result = await this.#sendOnce(checked);
      if ("body" in result) return result;
      if (result.isTimeout && ++timeouts === MAX_TIMEOUTS) {
        throw new StoreError(result.error.message, { isTransient: false });
      }
      if (!result.error.isTransient || attempt === tries) throw result.error;
      await timers.sleep(Math.max(backoffMs(attempt, BACKOFF, random), result.pauseMs ?? 0));
    }
  }

  /** Returns a checksum as headers have it. It is computed unless `hex` has it. Throws StoreError. */
  async checksum(kind: ChecksumKind, body: Uint8Array, hex?: string | void): Promise<string> {
    return Buffer.from(hex ?? await hexChecksum(kind, body, this.#options), "hex").toString("base64");
  }

  /** Sends a request whose response is XML. */
  async text(request: S3Request): Promise<string> {
    return new TextDecoder().decode((await this.send(request)).body);
  }

  async #locate(): Promise<SigningTarget> {
    const { region = DEFAULT_REGION, endpoint } = await this.#options.locate();
    return this.#target ??= { region, endpoint, aheadMs: 0 };
  }

  async #sendOnce(asked: S3Request): Promise<S3Response | Failure> {
    const { timers, bucket } = this.#options;
    const what = `${asked.method} s3://${bucket}/${asked.key || (asked.query?.["prefix"] ?? "")}`;
    const { timeoutMs = TIMEOUT_MS } = asked;
    let host = "";
    const timer = new SilenceTimer(timers, timeoutMs);
    try {
      const target = this.#target ?? await this.#locate();
      const request = await this.#signed(asked, target);
      ({ host } = new URL(request.url));
      const result = await this.#fetch(new Request(request, { signal: timer.signal }), asked, timer);
      const { status, headers, body } = result;
      const { confirmation } = asked;
      const isConfirmed = confirmation === undefined ||
        rootOf(new TextDecoder().decode(body))?.name === confirmation;
      if (isOk(status) && isConfirmed) {
        return {
          body,
          etag: headers.get("etag"),
          crc32c: headers.get(CHECKSUM_HEADERS.crc32c),
          range: headers.get("content-range"),
        };
      }
      return this.#handleErrorResponse(what, {
        status,
        headers,
        text: new TextDecoder().decode(body),
        target,
      });
    } catch (error) {
      if (error instanceof StoreError) throw error;
      const message = `${what}${host && ` at ${host}`}: ${messageOf(error)}`;
      return {
        error: new StoreError(message, { isTransient: !(error instanceof DecodeError) }),
        isTimeout: timer.signal.aborted,
      };
    } finally {
      timer.cancel();
    }
  }

  async #fetch(
    request: Request,
    { maxBytes = MAX_RESPONSE_BYTES, into, body: sent }: S3Request,
    { onProgress }: SilenceTimer,
  ) {
    const { http, trust: credentials = null } = this.#options;
    if (
      http.receive !== undefined && into !== undefined && isShared(into) && into.length >= MAX_ERROR_BYTES
    ) {
      const { status, headers, byteLength } = await http.receive(request, into, { credentials, onProgress });
      checkEnd(headers, byteLength);
      return { status, headers, body: byteLength === into.length ? into : into.subarray(0, byteLength) };
    }
    const response = await http.fetch(request, { body: sent, credentials, onProgress });
    const { status, headers } = response;
    const body = await bodyOf(response, isOk(status) ? maxBytes : MAX_ERROR_BYTES);
    return { status, headers, body };
  }

  async #signed(
    { method, key, query = {}, headers = {}, body }: S3Request,
    { endpoint, region, aheadMs }: SigningTarget,
  ): Promise<Request> {
    const { bucket, isPathStyle, clock, credentials: finder } = this.#options;
    const credentials = await finder.find();
    const url = new URL(endpoint ?? amazonUrl(region));
    if (isPathStyle) url.pathname = encodeKey(`/${bucket}/${key}`);
    else {
      url.host = `${bucket}.${url.host}`;
      url.pathname = encodeKey(`/${key}`);
    }
    url.search = encodeQuery(Object.entries(query));
    const request = { method, url, headers, hasBody: body !== undefined };
    const signed = await signedHeaders(request, { credentials, region, nowMs: clock.wallMs() + aheadMs });
    // Tells proxies not to compress the response or serve it from a cache. These headers are not signed, because
    // proxies may change them.
    const fresh = method === "GET" ? { "cache-control": "no-cache" } : {};
    return new Request(url, {
      method,
      headers: { ...signed, ...fresh, "accept-encoding": "identity" },
    });
  }

  /**
   * Converts an error response into a `Failure`. An object counts as missing only if the error code in the XML body
   * says so. Status 404 is not enough, because a proxy may return it when the service is unreachable. Also corrects the
   * region, clock offset or credentials for the retry.
   */
  #handleErrorResponse(what: string, { status, headers, text, target }: ErrorResponse): Failure {
    const xml = rootOf(text);
    // Google Cloud Storage gives the reason in Details.
    const [code, message, details, region] = ["Code", "Message", "Details", "Region"]
      .map((name) => textIn(xml, name));
    const reason = [code, message, details].filter(Boolean).join(": ") ||
      (isOk(status) ? "without a confirmation of success" : "");
    if (status === 416) {
      return { error: new CorruptObjectError(what.replace("GET ", ""), `it is too short (416 ${reason})`) };
    }
    const retryAfterMs = Number(headers.get("retry-after")) * 1000 || (status === 429 ? THROTTLED_MS : 0);
    const isCorrected = (WRONG_REGION.has(status) &&
      this.#correctRegion(headers.get("x-amz-bucket-region") ?? region, target)) ||
      (code === "RequestTimeTooSkewed" && this.#correctClock(headers.get("date"), target)) ||
      (EXPIRED_CREDENTIAL_CODES.has(code!) && this.#options.credentials.renew());
    return {
      error: new (BAD_CHECKSUM_CODES.has(code!) ? BadChecksumError : StoreError)(
        `${what}: ${status} ${reason}`.trim(),
        {
          isMissing: code === "NoSuchKey" || code === "NoSuchUpload",
          isTransient: isCorrected || isOk(status) || status === 408 || status === 429 ||
            (status >= 500 && status !== 501) ||
            RETRIABLE_CODES.has(code!),
        },
      ),
      pauseMs: Math.min(retryAfterMs, BACKOFF.maxMs),
    };
  }

  /**
   * Switches to `region` if the service reports a different region than the request used. Returns whether it switched.
   */
  #correctRegion(region: string | undefined, target: SigningTarget): boolean {
    if (region === undefined || region === target.region || !/^[a-z0-9-]+$/.test(region)) return false;
    this.#target = { ...this.#target!, region };
    return true;
  }

  /**
   * Corrects the clock offset if the service's `date` differs too much from the request's time. Returns whether it did.
   */
  #correctClock(date: string | null, target: SigningTarget): boolean {
    const aheadMs = Date.parse(date ?? "") - this.#options.clock.wallMs();
    if (Number.isNaN(aheadMs) || Math.abs(aheadMs - target.aheadMs) < SKEW_MS) return false;
    this.#target = { ...this.#target!, aheadMs };
    return true;
  }
}

function isOk(status: number): boolean {
  return status >= 200 && status < 300;
}

interface ErrorResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  readonly target: SigningTarget;
}

interface Failure {
  readonly error: StoreError;
  readonly isTimeout?: boolean;
  /** The minimum back-off before the retry. */
  readonly pauseMs?: number;
}

/** The URL of S3 in a region; China has a domain of its own. */
function amazonUrl(region: string): string {
  return `https://s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
}
