/** Reads PKCS#12 stores (.p12, .pfx). Since Java 9, stores configured with the type JKS may also have this format. */

import forge from "node-forge";
import { UsageError } from "../../core/errors.ts";
import type { StoreContent } from "./key_store.ts";
import { pemOf } from "./pem.ts";

/**
 * The attribute with which Java marks trusted certificates. Its OID is registered here, because node-forge drops
 * unknown attributes.
 */
const TRUSTED = "trustedKeyUsage";
(forge.pki.oids as Record<string, string>)["2.16.840.1.113894.746875.1.1"] = TRUSTED;

/**
 * Reads a PKCS#12 store, or a single DER certificate as Windows exports it (.cer). Throws {@link UsageError} if the
 * password is wrong or `bytes` has another format.
 */
export function readPkcs12(bytes: Uint8Array, password: string | null): StoreContent {
  const structure = structureOf(bytes);
  if (isCertificate(structure)) return { keys: [], certificates: [pemOf("CERTIFICATE", bytes)] };
  const store = opened(structure, password ?? "");
  const bagsOf = (type: string) => store.getBags({ bagType: type })[type] ?? [];
  const { certBag, keyBag, pkcs8ShroudedKeyBag } = forge.pki.oids as Record<string, string>;
  const keys = [...bagsOf(pkcs8ShroudedKeyBag!), ...bagsOf(keyBag!)];
  const certificates = bagsOf(certBag!);
  const hasTrusted = certificates.some(({ attributes }) => TRUSTED in attributes);
  const trusted = certificates.filter(({ attributes }) =>
    TRUSTED in attributes || "localKeyId" in attributes
  );
  return {
    keys: keys.map((bag) => pemOf("PRIVATE KEY", keyBytes(bag))),
    certificates: certificates.map(certificateText),
    ...(hasTrusted && { trusted: trusted.map(certificateText) }),
  };
}

function certificateText(bag: forge.pkcs12.Bag): string {
  // Falls back to the raw ASN.1 if node-forge could not parse the certificate, as happens with elliptic curve keys.
  const content = !bag.cert ? bag.asn1 : forge.pki.certificateToAsn1(bag.cert);
  return pemOf("CERTIFICATE", derBytes(content));
}

function structureOf(bytes: Uint8Array): forge.asn1.Asn1 {
  try {
    return forge.asn1.fromDer(forge.util.createBuffer(bytes as unknown as ArrayBuffer));
  } catch {
    throw new UsageError("the file is neither PEM nor PKCS#12 nor JKS");
  }
}

/**
 * Distinguishes a certificate from a PKCS#12 store. A certificate begins with a sequence (its signed content), while a
 * store begins with a version number.
 */
function isCertificate({ value }: forge.asn1.Asn1): boolean {
  return Array.isArray(value) && value.length === 3 && value[0]!.type === forge.asn1.Type.SEQUENCE;
}

function opened(structure: forge.asn1.Asn1, password: string): forge.pkcs12.Pkcs12Pfx {
  try {
    return forge.pkcs12.pkcs12FromAsn1(structure, false, password);
  } catch (error) {
    const isPassword = /password|MAC/i.test(String(error));
    throw new UsageError(
      isPassword ? "the store password is wrong" : "the file is corrupt, or encrypted in an unknown way",
    );
  }
}

function keyBytes(bag: forge.pkcs12.Bag): Uint8Array {
  if (!bag.key) return derBytes(bag.asn1);
  return derBytes(forge.pki.wrapRsaPrivateKey(forge.pki.privateKeyToAsn1(bag.key)));
}

function derBytes(structure: forge.asn1.Asn1): Uint8Array {
  return Uint8Array.from(forge.asn1.toDer(structure).getBytes(), (character) => character.charCodeAt(0));
}
