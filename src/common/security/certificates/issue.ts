/**
 * Creates a certificate authority, and certificates that it signs, for clusters that have no certificates yet. Keys use
 * the curve P-256. Every client supports this curve, and it makes the handshake much cheaper than RSA does.
 */

import "reflect-metadata";
import { randomBytes, webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";

/** The certificate library takes keys with the types of the web platform, which lack some usages of Node's. */
const subtle = webcrypto.subtle as SubtleCrypto;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
export const DAY_MS = 86_400_000;
/**
 * A certificate's validity starts this long before it is issued, because the clocks of other machines may be behind.
 */
const BACKDATED_MS = 3_600_000;

/** A certificate with its private key, both in PEM. */
export interface Identity {
  readonly certificate: string;
  readonly key: string;
}

export interface Validity {
  readonly fromMs: number;
  readonly days: number;
}

/** The holder of a certificate. */
export interface Holder {
  readonly commonName: string;
  /** The host names and IP addresses for a server certificate; empty for a client certificate. */
  readonly hosts: readonly string[];
}

interface CertificateFields {
  readonly subject: x509.Name;
  readonly validity: Validity;
  readonly extensions: readonly x509.Extension[];
}

/** Creates a self-signed certificate authority. */
export async function makeAuthority(commonName: string, validity: Validity): Promise<Identity> {
  const keys = await subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const usages = x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign;
  const extensions = [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(usages, true),
    await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
  ];
  const fields = { subject: nameOf(commonName), validity, extensions };
  return await signCertificate(fields, keys, { issuer: fields.subject, signingKey: keys.privateKey });
}

/**
 * Issues a certificate signed by `authority`. If the holder has hosts, the certificate is valid for both server and
 * client authentication, as cluster nodes need. Otherwise it is valid for client authentication only.
 */
export async function issue(authority: Identity, holder: Holder, validity: Validity): Promise<Identity> {
  const issuer = new x509.X509Certificate(authority.certificate);
  const signingKey = await subtle.importKey(
    "pkcs8",
    x509.PemConverter.decodeFirst(authority.key),
    ALGORITHM,
    false,
    ["sign"],
  );
  const keys = await subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  const extensions: x509.Extension[] = [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension(holder.hosts.length === 0 ? [clientAuth] : [serverAuth, clientAuth]),
    await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    await x509.AuthorityKeyIdentifierExtension.create(issuer),
  ];
  if (holder.hosts.length > 0) {
    extensions.push(new x509.SubjectAlternativeNameExtension(holder.hosts.map(alternativeNameOf)));
  }
  const fields = { subject: nameOf(holder.commonName), validity, extensions };
  return await signCertificate(fields, keys, { issuer: issuer.subjectName, signingKey });
}

async function signCertificate(
  { subject, validity, extensions }: CertificateFields,
  keys: CryptoKeyPair,
  by: { readonly issuer: x509.Name; readonly signingKey: CryptoKey },
): Promise<Identity> {
  const certificate = await x509.X509CertificateGenerator.create({
    ...by,
    subject,
    publicKey: keys.publicKey,
    serialNumber: serialNumber(),
    notBefore: new Date(validity.fromMs - BACKDATED_MS),
    notAfter: new Date(validity.fromMs + validity.days * DAY_MS),
    signingAlgorithm: ALGORITHM,
    extensions: [...extensions],
  });
  const key = await subtle.exportKey("pkcs8", keys.privateKey);
  return {
    certificate: `${certificate.toString("pem")}\n`,
    key: `${x509.PemConverter.encode(key, "PRIVATE KEY")}\n`,
  };
}

/**
 * Returns a random serial number of nine bytes. The first byte is fixed, which keeps the number positive and its length
 * constant.
 */
function serialNumber(): string {
  return `01${randomBytes(8).toString("hex")}`;
}

/** Builds a distinguished name from a structure instead of a string, so that `commonName` needs no escaping. */
function nameOf(commonName: string): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: commonName }] }]);
}

/** Whether a host cannot be a DNS name, and so must be an IP address. */
export const isAddressLike = (host: string): boolean => /^[\d.]+$/.test(host) || host.includes(":");

function alternativeNameOf(host: string): x509.GeneralName {
  return new x509.GeneralName(isAddressLike(host) ? "ip" : "dns", host);
}
