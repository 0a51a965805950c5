/** The authenticated client, as in ACLs, quotas and the audit log (Kafka's KafkaPrincipal). */
export interface Principal {
  /** The principal type, which is "User" for every client that connects through a listener. */
  readonly type: string;
  readonly name: string;
  /** Whether the client logged in with a delegation token. Such a client cannot create other tokens (KIP-48). */
  readonly isByToken?: boolean;
  /** The authenticated client that impersonates this user. Normally a node, for a user's HTTP requests. */
  readonly via?: Principal;
  /** The real address of `via`. The connection reports the address that `via` has stated for the user. */
  readonly viaHost?: string;
  /** The authenticated client that has sent this user's request to the controller in an Envelope. Normally a broker. */
  readonly forwardedBy?: Principal;
}

/** A client of a listener without authentication. */
export const ANONYMOUS: Principal = { type: "User", name: "ANONYMOUS" };

/**
 * The principal of this node's own components, which may do everything. It is compared by object identity, so no SASL
 * user, certificate or forwarded request can impersonate it.
 */
export const NODE: Principal = { type: "Node", name: "self" };

/** The form in which configs and ACLs name a principal, such as "User:alice". */
export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`;
}

/** Returns the client that impersonates a user, unless it is this node itself. */
export function impersonatorOf({ via }: Principal): Principal | undefined {
  return via === NODE ? undefined : via;
}
