/**
 * Formats the subject of a certificate as Java does (RFC 2253). Kafka uses this text as the principal name in ACLs,
 * quotas and `super.users`, unless `ssl.principal.mapping.rules` maps it to another name.
 */

import { DecodeError } from "../../core/errors.ts";
import { DerTag, type DerValue, derValues, objectIdentifier } from "./der.ts";

const keywords: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
};

/** The character encoding of each ASN.1 string type, by DER tag. Only the first three types are still common. */
const encodings: Readonly<Record<number, string>> = {
  0x0c: "utf-8",
  0x13: "latin1",
  0x16: "latin1",
  0x14: "latin1",
  0x1b: "latin1",
  0x1e: "utf-16be",
};

/**
 * Returns the subject of a DER-encoded certificate as text. Throws {@link DecodeError} if the bytes are not a
 * certificate.
 */
export function subjectOf(certificate: Uint8Array): string {
  const [signed] = derValues(certificate);
  const [body] = derValues(signed?.content ?? certificate);
  const parts = derValues(body?.content ?? certificate);
  // The subject follows the optional version, the serial number, the algorithm, the issuer and the validity.
  const subject = parts[parts[0]?.tag === DerTag.version ? 5 : 4];
  if (subject?.tag !== DerTag.sequence) throw new DecodeError("cannot read certificate: it has no subject");
  return derValues(subject.content).reverse().map(relativeName).join(",");
}

function relativeName({ content }: DerValue): string {
  return derValues(content).map((attribute) => {
    const [type, value] = derValues(attribute.content);
    if (type === undefined || value === undefined) {
      throw new DecodeError("cannot read certificate: a name has no value");
    }
    const identifier = objectIdentifier(type.content);
    const keyword = keywords[identifier];
    const encoding = encodings[value.tag];
    if (keyword === undefined || encoding === undefined) return `${identifier}=#${value.whole.toHex()}`;
    return `${keyword}=${escaped(new TextDecoder(encoding).decode(value.content))}`;
  }).join("+");
}

function escaped(text: string): string {
  const inner = text.replace(/[,=+<>#;"\\]/g, "\\$&").replaceAll("\0", "\\00");
  // Spaces at both ends must be escaped.
  return inner.replace(/^ +| +$/g, (spaces) => spaces.replaceAll(" ", "\\ "));
}
