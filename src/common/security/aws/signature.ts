/** Signs requests to S3 and compatible services, and the URLs that MSK uses as tokens (AWS Signature Version 4). */

import { createHash, createHmac } from "node:crypto";
import { SignatureV4 } from "@smithy/signature-v4";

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

/**
 * The payload hash that leaves the body unsigned. The signed checksum header already protects the body, and a second
 * hash would double the work.
 */
const UNSIGNED = "UNSIGNED-PAYLOAD";

/** The hash in the form that the signer needs. With a secret, it is an HMAC. */
class Sha256 {
  readonly #hash;

  constructor(secret?: unknown) {
    this.#hash = secret === undefined
      ? createHash("sha256")
      : createHmac("sha256", secret as string | Uint8Array);
  }

  update(data: unknown): void {
    this.#hash.update(data as string | Uint8Array);
  }

  digest(): Promise<Uint8Array> {
    return Promise.resolve(this.#hash.digest());
  }
}

/** Returns the headers of the request plus the signature headers. */
export async function signedHeaders(
  { method, url, headers, hasBody }: SignedRequest,
  options: SigningOptions,
): Promise<Record<string, string>> {
  const request = requestOf(method, url, { ...headers, ...hasBody && { "x-amz-content-sha256": UNSIGNED } });
  const signed = await signerOf("s3", options).sign(request, { signingDate: new Date(options.nowMs) });
  // The HTTP client sets the host itself.
  const { host: _, ...others } = signed.headers;
  return others;
}

/** Returns a presigned URL that authorizes a GET request to a service for `options.seconds` seconds. */
export async function presignedUrl(
  url: URL,
  options: SigningOptions & { readonly service: string; readonly seconds: number },
): Promise<string> {
  const validity = { signingDate: new Date(options.nowMs), expiresIn: options.seconds };
  const { query } = await signerOf(options.service, options).presign(requestOf("GET", url, {}), validity);
  return `${url.origin}${url.pathname}?${encodeQuery(Object.entries(query as Record<string, string>))}`;
}

function requestOf(method: string, url: URL, headers: Readonly<Record<string, string>>) {
  const { protocol, host, hostname, pathname: path, searchParams } = url;
  return {
    method,
    protocol,
    hostname,
    path,
    query: Object.fromEntries(searchParams),
    headers: { ...headers, host },
  };
}

function signerOf(service: string, { credentials: given, region }: SigningOptions): SignatureV4 {
  const { accessKeyId, secretAccessKey, sessionToken } = given;
  const credentials = { accessKeyId, secretAccessKey, ...sessionToken !== undefined && { sessionToken } };
  return new SignatureV4({ service, region, credentials, sha256: Sha256, uriEscapePath: false });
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
