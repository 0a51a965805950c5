/** Decides whether new certificates may replace the working ones: they must be fit for every use that those are. */

import { X509Certificate } from "node:crypto";
import { parseIp } from "../../core/text/ip.ts";
import type { TlsMaterial } from "../../platform/network/tls.ts";
import { type DerValue, derValues, objectIdentifier } from "./der.ts";
import { pemContent } from "./key_store.ts";

const EXTENSIONS_TAG = 0xa3;
const EXTENDED_KEY_USAGE = "2.5.29.37";
const PURPOSES = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;

type Stores = Pick<TlsMaterial, "chain" | "trusted">;

/** What a node does with a certificate. */
export interface CertificateUses {
  readonly isServer: boolean;
  /** Whether the node presents it to other nodes as a client. */
  readonly isClient: boolean;
  /** Whether other nodes verify it, with a trust store like this node's. */
  readonly isForPeers: boolean;
  /** The host names and addresses under which clients reach the node. */
  readonly hosts: readonly string[];
  /** `ssl.allow.dn.changes` and `ssl.allow.san.changes`, as they apply to this renewal. */
  readonly allowsNewSubject: boolean;
  readonly allowsFewerNames: boolean;
}

/** Returns why `next` must not replace `previous`, or null. */
export function renewalProblem(next: Stores, previous: Stores, uses: CertificateUses): string | null {
  if (previous.chain === null) return null;
  if (next.chain === null) return "the key store cannot be removed";
  const known = useProblems(previous, uses);
  const added = useProblems(next, uses).find((problem) => !known.includes(problem));
  if (added !== undefined) return added;
  const [before, after] = [new X509Certificate(previous.chain), new X509Certificate(next.chain)];
  const subjectOf = ({ subject = "" }: X509Certificate) => subject.split("\n").reverse().join();
  if (!uses.allowsNewSubject && subjectOf(before).toLowerCase() !== subjectOf(after).toLowerCase()) {
    return `the subject would change from "${subjectOf(before)}" to "${subjectOf(after)}"; ` +
      "keep it, or set ssl.allow.dn.changes=true";
  }
  const namesOf = ({ subjectAltName }: X509Certificate) => subjectAltName?.split(", ") ?? [];
  const lost = namesOf(before).filter((name) => !namesOf(after).includes(name));
  return uses.allowsFewerNames || lost.length === 0
    ? null
    : `the certificate lacks ${lost.join(", ")}; add that, or set ssl.allow.san.changes=true`;
}

/** Lists the uses that a certificate is unfit for. */
function useProblems(
  { chain, trusted }: Stores,
  { isServer, isClient, isForPeers, hosts }: CertificateUses,
): string[] {
  const certificates = parse(chain!);
  const own = certificates[0]!;
  const purposes = purposesOf(own);
  const lacks = (purpose: keyof typeof PURPOSES) =>
    purposes !== null && !purposes.includes(PURPOSES[purpose]);
  const isFor = (host: string) =>
    (parseIp(host) === null ? own.checkHost(host) : own.checkIP(host)) !== undefined;
  const anchors = parse(trusted ?? "");
  const isTrusted = trusted === null ||
    certificates.some((one) =>
      anchors.some((anchor) =>
        one.fingerprint256 === anchor.fingerprint256 ||
        (one.checkIssued(anchor) && one.verify(anchor.publicKey))
      )
    );
  return [
    ...isServer && lacks("serverAuth")
      ? ["the certificate is not for servers: it lacks the key usage serverAuth"]
      : [],
    ...isClient && lacks("clientAuth")
      ? [
        "the certificate is only for servers, but nodes also present it as clients: it lacks the key usage clientAuth",
      ]
      : [],
    ...isForPeers && !isTrusted
      ? ["the trust store lacks the CA of the node's own certificate, so nodes would reject each other"]
      : [],
    ...hosts.filter((host) => !isFor(host)).map((host) =>
      `the certificate is not for the advertised host "${host}"`
    ),
  ];
}

function parse(text: string): X509Certificate[] {
  return pemContent(text).certificates.map((one) => new X509Certificate(one));
}

/** The extended key usages of a certificate; null if it has no such limit. The runtimes report them differently. */
function purposesOf({ raw }: X509Certificate): string[] | null {
  const inside = (value: DerValue | undefined) => value === undefined ? [] : derValues(value.content);
  const fields = inside(inside(derValues(raw)[0])[0]);
  const extensions = inside(inside(fields.find(({ tag }) => tag === EXTENSIONS_TAG))[0]).map(inside);
  const usage = extensions.find(([id]) => objectIdentifier(id!.content) === EXTENDED_KEY_USAGE);
  return usage === undefined
    ? null
    : inside(inside(usage.at(-1))[0]).map(({ content }) => objectIdentifier(content));
}
