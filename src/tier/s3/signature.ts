/** Signs requests to S3 and compatible services, and the URLs that MSK uses as tokens (AWS Signature Version 4). */

import { createHash, createHmac } from "node:crypto";

import { compareTexts } from "../../core/collections/lists.ts";
import type { AwsCredentials } from "../../platform/aws.ts";

export interface SignedRequest {
  readonly method: string;
  /** The request URL. Its path and query must have the percent-encoding that {@link encodeKey} produces. */
  readonly url: URL;
  /** All these headers are signed. Their names must be in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly hasBody: boolean;
}

export interface SigningOptions {
  readonly credentials: AwsCredentials;
  readonly region: string;
  /** The signing time in Unix milliseconds. A service rejects the request if this is more than a few minutes off. */
  readonly nowMs: number;
}

const ALGORITHM = "AWS4-HMAC-SHA256";
/**
 * The payload hash that leaves the body unsigned. The signed Content-MD5 header already protects the body, and a second
 * hash would double the work.
 */
const UNSIGNED = "UNSIGNED-PAYLOAD";
const HASH_OF_NOTHING = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/** Returns the headers of the request plus the signature headers. */
export function signedHeaders(request: SignedRequest, options: SigningOptions): Record<string, string> {
  const { time, credential, sign } = signerOf("s3", options);
  const token = options.credentials.sessionToken;
  const headers: Record<string, string> = {
    ...request.headers,
    "x-amz-content-sha256": request.hasBody ? UNSIGNED : HASH_OF_NOTHING,
    "x-amz-date": time,
    ...(token === undefined ? {} : { "x-amz-security-token": token }),
  };
  const signed = Object.entries({ ...headers, host: request.url.host }).sort(byName);
  const names = signed.map(([name]) => name).join(";");
  const canonical = [
    request.method,
    request.url.pathname,
    encodeQuery([...request.url.searchParams]),
    ...signed.map(([name, value]) => `${name}:${value.trim()}`),
    "",
    names,
    headers["x-amz-content-sha256"],
  ].join("\n");
  const authorization = `${ALGORITHM} Credential=${credential}, SignedHeaders=${names}, Signature=${
    sign(canonical)
  }`;
  return { ...headers, authorization };
}

/** Returns a presigned URL that authorizes a GET request to a service for `options.seconds` seconds. */
export function presignedUrl(
  url: URL,
  options: SigningOptions & { readonly service: string; readonly seconds: number },
): string {
  const { time, credential, sign } = signerOf(options.service, options);
  const token = options.credentials.sessionToken;
  const query = encodeQuery(Object.entries({
    ...Object.fromEntries(url.searchParams),
    "X-Amz-Algorithm": ALGORITHM,
    "X-Amz-Credential": credential,
    "X-Amz-Date": time,
    "X-Amz-Expires": String(options.seconds),
    ...(token === undefined ? {} : { "X-Amz-Security-Token": token }),
    "X-Amz-SignedHeaders": "host",
  }));
  const canonical = ["GET", url.pathname, query, `host:${url.host}`, "", "host", HASH_OF_NOTHING].join("\n");
  return `${url.origin}${url.pathname}?${query}&X-Amz-Signature=${sign(canonical)}`;
}

function signerOf(service: string, { credentials, region, nowMs }: SigningOptions) {
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d{3}/g, "");
  const scope = [time.slice(0, 8), region, service, "aws4_request"];
  const sign = (canonicalRequest: string) => {
    const digest = createHash("sha256").update(canonicalRequest).digest("hex");
    const key = scope.reduce<string | Uint8Array>(
      (last, part) => hmac(last, part),
      `AWS4${credentials.secretAccessKey}`,
    );
    return hmac(key, [ALGORITHM, time, scope.join("/"), digest].join("\n")).toString("hex");
  };
  return { time, credential: [credentials.accessKeyId, ...scope].join("/"), sign };
}

/** Percent-encodes an object key for the path of a URL. */
export function encodeKey(key: string): string {
  return key.split("/").map(encodePart).join("/");
}

/**
 * Encodes a query in the canonical form for signing. The request must use the same form, because services disagree on
 * whether `+` means a space.
 */
export function encodeQuery(pairs: readonly [string, string][]): string {
  return pairs.toSorted(byName).map((pair) => pair.map(encodePart).join("=")).join("&");
}

function encodePart(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function byName([one]: readonly [string, string], [other]: readonly [string, string]): number {
  return compareTexts(one, other);
}

function hmac(key: string | Uint8Array, text: string) {
  return createHmac("sha256", key).update(text).digest();
}
