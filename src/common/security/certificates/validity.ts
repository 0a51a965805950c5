/** Finds out when certificates are valid. */

import { X509Certificate } from "node:crypto";
import type { TlsMaterial } from "../../platform/network/tls.ts";
import { pemContent } from "./key_store.ts";

export interface CertificateExpiry {
  readonly subject: string;
  /** In Unix milliseconds. */
  readonly atMs: number;
}

/** Returns the certificate that expires first in a chain, including its CA in the trust store. Null without a chain. */
export function earliestExpiry(
  { chain, trusted }: Pick<TlsMaterial, "chain" | "trusted">,
): CertificateExpiry | null {
  if (chain === null) return null;
  const parse = (text: string) => pemContent(text).certificates.map((one) => new X509Certificate(one));
  const byExpiry = (a: X509Certificate, b: X509Certificate) => Date.parse(a.validTo) - Date.parse(b.validTo);
  const own = parse(chain);
  const top = own.at(-1)!;
  // A renewed CA may be trusted beside its old certificate.
  const authority = parse(trusted ?? "").filter((one) => top.checkIssued(one)).sort(byExpiry).slice(-1);
  const { subject = "", validTo } = [...own, ...authority].sort(byExpiry)[0]!;
  return { subject: subject.replaceAll("\n", ","), atMs: Date.parse(validTo) };
}

export function expiryText({ subject, atMs }: CertificateExpiry, nowMs: number): string {
  return `the certificate "${subject}" ${atMs < nowMs ? "expired" : "expires"} at ${
    new Date(atMs).toISOString()
  }`;
}

/** Says why the first certificate of a chain is not valid now. Returns null if it is valid. */
export function validityProblem(chain: string | null, nowMs: number): string | null {
  if (chain === null) return null;
  const { validFrom, validTo } = new X509Certificate(chain);
  if (nowMs > Date.parse(validTo)) return `the certificate expired on ${validTo}`;
  return nowMs < Date.parse(validFrom) ? `the certificate is not valid before ${validFrom}` : null;
}
