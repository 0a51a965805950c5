/**
 * Runs `sluice certificate`: creates or reuses a CA, and writes a PEM file with the key, the certificate and the CA
 * certificate for each node or client. An existing file of that node or client is replaced.
 */

import { X509Certificate } from "node:crypto";
import { UsageError } from "../../common/core/errors.ts";
import { parseIp } from "../../common/core/text/ip.ts";
import {
  DAY_MS,
  type Holder,
  type Identity,
  isAddressLike,
  issue,
  makeAuthority,
  type Validity,
} from "../../common/security/certificates/issue.ts";
import { pemContent } from "../../common/security/certificates/key_store.ts";
import { earliestExpiry, expiryText } from "../../common/security/certificates/validity.ts";
import { type CliContext, print, sayLine } from "../context.ts";
import { readTextFile } from "../../tools/access/files.ts";
import { shellWord } from "../../common/core/text/shell_word.ts";
import type { CertificateOptions } from "./command.ts";

const CA_VALIDITY_DAYS = 3650;

export async function makeCertificates(options: CertificateOptions, context: CliContext): Promise<void> {
  const { nodes, clients, directory } = options;
  const { disk } = context.platform;
  if (nodes.length + clients.length === 0) {
    throw new UsageError(
      "missing node or client for the certificate; pass the hosts of a node (such as node-1,10.0.0.1), " +
        "or pass --client NAME",
    );
  }
  const holders = [
    ...nodes.map((text) => {
      const hosts = text.split(",").map((host) => host.trim()).filter((host) => host !== "");
      return { commonName: nameOf(hosts[0] ?? ""), hosts: hosts.map(checkedHost) };
    }),
    ...clients.map((name) => ({ commonName: nameOf(name), hosts: [] })),
  ];
  const pathOf = ({ commonName }: Holder) => `${directory}/${commonName}.pem`;
  for (const [path, [holder, twin]] of Map.groupBy(holders, pathOf)) {
    if (twin !== undefined) throw new UsageError(`two certificates would be written to ${path}; rename one`);
    if (disk.exists(path)) checkReplacement(holder!, path, readTextFile(disk, path));
  }
  disk.makeDirectory(directory);
  const authority = await loadOrCreateCa(directory, context);
  const validity = await validityWithin(authority, options, context);
  for (const holder of holders) {
    const { key, certificate } = await issue(authority, holder, validity);
    const path = pathOf(holder);
    context.process.writeOwnFile(path, key + certificate + authority.certificate);
    const word = shellWord(path);
    const use = holder.hosts.length > 0 ? `sluice broker --tls ${word}` : `sluice topic list --cert ${word}`;
    await print(context, `${path}\t${use}\n`);
  }
}

/** Shortens the requested validity to that of the CA, because peers reject a certificate whose CA has expired. */
async function validityWithin(
  { certificate }: Identity,
  { days, directory }: CertificateOptions,
  context: CliContext,
): Promise<Validity> {
  const fromMs = context.platform.clock.wallMs();
  const expiry = earliestExpiry({ chain: pemContent(certificate).certificates[0]!, trusted: null })!;
  const daysLeft = (expiry.atMs - fromMs) / DAY_MS;
  if (days <= daysLeft) return { fromMs, days };
  const problem = `in ${directory}/ca.pem, ${expiryText(expiry, fromMs)}`;
  const advice = 'to replace the CA, see "sluice help security"';
  if (daysLeft <= 0) throw new UsageError(`cannot sign certificates: ${problem}; ${advice}`);
  await sayLine(context, `warning: ${problem}, so the new certificates expire then too; ${advice}`);
  return { fromMs, days: daysLeft };
}

/** Validates the name of a node or client, which is also used as a file name. */
function nameOf(text: string): string {
  if (/^[\p{L}\p{N}_][\p{L}\p{N}_.:@ -]*$/u.test(text) && text !== "ca") return text;
  throw new UsageError(
    `invalid name "${text}"; use only letters, digits and the characters ._:@- (the name "ca" is reserved)`,
  );
}

function checkedHost(host: string): string {
  if (!isAddressLike(host) || parseIp(host) !== null) return host;
  throw new UsageError(`invalid host "${host}"; expected a host name or an IP address, without a port`);
}

/** A certificate may be renewed, but a node's is never replaced with a client's, or the reverse. */
function checkReplacement({ hosts }: Holder, path: string, text: string): void {
  const [certificate] = pemContent(text).certificates;
  if (certificate === undefined) return;
  const isOfNode = new X509Certificate(certificate).subjectAltName !== undefined;
  if (isOfNode === hosts.length > 0) return;
  throw new UsageError(
    `${path} has the certificate of a ${
      isOfNode ? "node" : "client"
    }; choose another name, or remove the file`,
  );
}

async function loadOrCreateCa(directory: string, context: CliContext): Promise<Identity> {
  const { disk, clock } = context.platform;
  const certificatePath = `${directory}/ca.pem`;
  const keyPath = `${directory}/ca.key`;
  if (disk.exists(keyPath)) {
    return { certificate: readTextFile(disk, certificatePath), key: readTextFile(disk, keyPath) };
  }
  if (disk.exists(certificatePath)) {
    throw new UsageError(
      `cannot sign certificates: the private key ${keyPath} of the CA certificate ${certificatePath} is ` +
        "missing",
    );
  }
  const authority = await makeAuthority("Sluice", { fromMs: clock.wallMs(), days: CA_VALIDITY_DAYS });
  context.process.writeOwnFile(keyPath, authority.key);
  await disk.writeFileAtomic(certificatePath, new TextEncoder().encode(authority.certificate));
  await print(
    context,
    `${certificatePath}\tCA certificate, public\n${keyPath}\tCA key, keep it secret\n`,
  );
  return authority;
}
