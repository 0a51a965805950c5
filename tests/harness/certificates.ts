/** Certificates that tests make for themselves. */

import "reflect-metadata";
import * as x509 from "@peculiar/x509";
import { type Identity, issue, makeAuthority } from "../../src/common/security/certificates/issue.ts";
import type { TlsMaterial } from "../../src/common/platform/network/tls.ts";

const HOSTS = ["localhost", "127.0.0.1"];
const ECDSA = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/** An authority of a test, and what it issues. */
export class TestAuthority {
  readonly identity: Identity;

  private constructor(identity: Identity) {
    this.identity = identity;
  }

  static async make(name = "Test authority"): Promise<TestAuthority> {
    return new TestAuthority(await makeAuthority(name, { fromMs: Date.now(), days: 2 }));
  }

  /** An authority that may have others below it. */
  static async makeRoot(name = "Test root"): Promise<TestAuthority> {
    const { identity } = await TestAuthority.make(name);
    return new TestAuthority(await certified(identity, identity));
  }

  /** An intermediate authority below a root. */
  async intermediate(name = "Test intermediate"): Promise<TestAuthority> {
    const { identity } = await TestAuthority.make(name);
    return new TestAuthority(await certified(identity, this.identity));
  }

  /** A certificate; with `days` below zero one that has expired. */
  issue(commonName: string, options: { hosts?: readonly string[]; days?: number } = {}): Promise<Identity> {
    const { hosts = HOSTS, days = 2 } = options;
    const fromMs = days > 0 ? Date.now() : Date.now() + 2 * days * 86_400_000;
    return issue(this.identity, { commonName, hosts }, { fromMs, days: Math.abs(days) });
  }

  /** A certificate that is only for servers, as public authorities issue them. */
  async issueForServers(commonName: string): Promise<Identity> {
    const { extensions } = new x509.X509Certificate((await this.issue(commonName)).certificate);
    const usage = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]);
    const names = extensions.filter((one) => one instanceof x509.SubjectAlternativeNameExtension);
    return await certified(await this.issue(commonName), this.identity, [usage, ...names]);
  }

  /** What a side of TLS has that shows `identity`, if any, and trusts this authority. */
  material(identity: Identity | null, more: Partial<TlsMaterial> = {}): TlsMaterial {
    return {
      key: identity?.key ?? null,
      chain: identity?.certificate ?? null,
      trusted: this.identity.certificate,
      minVersion: "TLSv1.2",
      maxVersion: "TLSv1.3",
      ciphers: [],
      ...more,
    };
  }
}

/**
 * The authority `own` with a certificate that `issuer` has signed, without a limit of how many come below.
 * With `extensions`, the certificate has those instead.
 */
async function certified(own: Identity, issuer: Identity, extensions?: x509.Extension[]): Promise<Identity> {
  const [subject, above] = [own, issuer].map((one) => new x509.X509Certificate(one.certificate));
  const key = x509.PemConverter.decodeFirst(issuer.key);
  const certificate = await x509.X509CertificateGenerator.create({
    issuer: above!.subjectName,
    subject: subject!.subjectName,
    publicKey: subject!.publicKey,
    notBefore: subject!.notBefore,
    notAfter: subject!.notAfter,
    signingAlgorithm: ECDSA,
    signingKey: await crypto.subtle.importKey("pkcs8", key, ECDSA, false, ["sign"]),
    extensions: extensions ?? [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(subject!.publicKey),
    ],
  });
  return { key: own.key, certificate: `${certificate.toString("pem")}\n` };
}
