/**
 * Identifies the original client when a broker forwards a request to the controller (KIP-590). The envelope contains
 * the client's principal and address, so that the controller checks the client's permissions instead of the broker's.
 */

import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { formatIp, parseIp } from "../../../common/core/text/ip.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import type { EnvelopeRequest } from "../../../common/protocol/messages/58_envelope.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { defaultPrincipalData } from "../../../common/protocol/records/principal.ts";
import { impersonatorOf, type Principal } from "../../../common/security/principal.ts";
import type { ConnectionInfo } from "../handlers.ts";

/** The version number that precedes a serialized principal. Only one version exists. */
const PRINCIPAL_VERSION = 0;
const NO_ADDRESS = new Uint8Array(4);

/** Returns the fields of an Envelope request that identify the original client: its principal and its address. */
export function describeClient(
  { principal, remote }: Pick<ConnectionInfo, "principal" | "remote">,
): Pick<EnvelopeRequest, "requestPrincipal" | "clientHostAddress"> {
  const writer = new ByteWriter(64);
  writer.writeInt16(PRINCIPAL_VERSION);
  const { type, name, isByToken = false, viaHost = "" } = principal;
  const via = impersonatorOf(principal);
  codecOf(defaultPrincipalData, PRINCIPAL_VERSION).encode(writer, {
    type,
    name,
    tokenAuthenticated: isByToken,
    via: via === undefined ? null : { name: via.name, host: viaHost },
  });
  return { requestPrincipal: writer.written, clientHostAddress: parseIp(remote.host) ?? NO_ADDRESS };
}

/** Wraps the connection of a forwarding broker, but reports the principal and address of the original client. */
export class ForwardedConnection implements ConnectionInfo {
  readonly principal: Principal;
  readonly remote: Address;
  /** No authentication is needed here, because the client has already authenticated to the forwarding broker. */
  readonly gate = null;
  readonly #carrier: ConnectionInfo;

  /**
   * Reads the original client's identity from an envelope. Throws `DecodeError` if its principal or address is invalid.
   */
  constructor(carrier: ConnectionInfo, { requestPrincipal, clientHostAddress }: EnvelopeRequest) {
    this.#carrier = carrier;
    this.principal = { ...readPrincipal(requestPrincipal), forwardedBy: carrier.principal };
    const { length } = clientHostAddress;
    if (length !== 4 && length !== 16) {
      throw new DecodeError(`cannot read envelope: invalid address of ${length} bytes; expected 4 or 16`);
    }
    this.remote = { host: formatIp(clientHostAddress), port: 0 };
  }

  get id(): number {
    return this.#carrier.id;
  }
  get listener(): string {
    return this.#carrier.listener;
  }
  get local(): Address {
    return this.#carrier.local;
  }
  get sendsFiles(): boolean {
    return this.#carrier.sendsFiles;
  }
  get closed(): boolean {
    return this.#carrier.closed;
  }
  close(): void {
    this.#carrier.close();
  }
  survives(error: unknown, api: Api): boolean {
    return this.#carrier.survives(error, api);
  }
  /** Does nothing, because the broker that forwarded the request throttles the client. */
  mute(): void {}
  onClose(task: () => void): () => void {
    return this.#carrier.onClose(task);
  }
}

function readPrincipal(bytes: Uint8Array | null): Principal {
  const reader = new ByteReader(bytes ?? new Uint8Array(0));
  const version = reader.readInt16();
  if (version !== PRINCIPAL_VERSION) {
    throw new DecodeError(
      `cannot read envelope: unsupported principal version ${version}; expected ${PRINCIPAL_VERSION}`,
    );
  }
  const { type, name, tokenAuthenticated, via } = codecOf(defaultPrincipalData, version).decode(reader);
  const impersonator = via && { via: { type: "User", name: via.name }, viaHost: via.host };
  return { type, name, isByToken: tokenAuthenticated, ...impersonator };
}
