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
  const trusted = certificates.filter(({ attributes }) =>
    TRUSTED in attributes || "localKeyId" in attributes
  );
  return {
    keys: keys.map((bag) => pemOf("PRIVATE KEY", keyBytes(bag))),
    certificates: certificates.map(certificateText),
    ...((trusted.length > 0 || keys.length > 0) && { trusted: trusted.map(certificateText) }),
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
    // This error comes after the check of the password and the MAC.
    const isOtherEntry = /Unsupported PKCS#12 SafeBag/.test(String(error));
    if (isOtherEntry && removeSecretKeys(structure)) return opened(structure, password);
    const isPassword = /password|MAC/i.test(String(error));
    throw new UsageError(
      isPassword ? "the store password is wrong" : "the file is corrupt, or encrypted in an unknown way",
    );
  }
}

/** Removes the secret keys, which node-forge cannot skip, and the MAC that covers them. Returns whether it had any. */
function removeSecretKeys(store: forge.asn1.Asn1): boolean {
  const { asn1, pki: { oids } } = forge;
  const partsOf = ({ value }: forge.asn1.Asn1) => value as forge.asn1.Asn1[];
  const typeOf = (entry: forge.asn1.Asn1) => asn1.derToOid(partsOf(entry)[0]!.value as never);
  /** Changes the list of entries that an unencrypted ContentInfo holds. */
  const rewrite = (info: forge.asn1.Asn1, change: (entries: forge.asn1.Asn1[]) => forge.asn1.Asn1[]) => {
    const content = partsOf(partsOf(info)[1]!)[0]!;
    if (typeOf(info) !== oids["data"] || typeof content.value !== "string") return info;
    const list = asn1.fromDer(content.value);
    content.value = asn1.toDer({ ...list, value: change(partsOf(list)) }).getBytes();
    return info;
  };
  let hasRemoved = false;
  rewrite(partsOf(store)[1]!, (infos) =>
    infos.map((info) =>
      rewrite(info, (bags) => {
        const others = bags.filter((bag) => typeOf(bag) !== oids["secretBag"]);
        hasRemoved ||= others.length < bags.length;
        return others;
      })
    ));
  partsOf(store).length = 2;
  return hasRemoved;
}

function keyBytes(bag: forge.pkcs12.Bag): Uint8Array {
  if (!bag.key) return derBytes(bag.asn1);
  return derBytes(forge.pki.wrapRsaPrivateKey(forge.pki.privateKeyToAsn1(bag.key)));
}

function derBytes(structure: forge.asn1.Asn1): Uint8Array {
  return Uint8Array.from(forge.asn1.toDer(structure).getBytes(), (character) => character.charCodeAt(0));
}
