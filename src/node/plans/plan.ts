/**
 * The plans of a node's ports. A plan says how a port is encrypted, who gets in, as which principal, and what authorizes
 * them. Plans are plain data: plan_ports.ts makes them, and the ports are opened from them alone.
 */

import type { SecurityProtocol } from "../../common/config/changes/rules.ts";
import type { BrokerValues } from "../../common/config/table.ts";
import type { UnsupportedInput } from "../../common/config/unsupported_inputs.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { ClientAuth } from "../../common/platform/network/tls.ts";
import type { AuthorizerRules } from "../../common/security/acl/authorizer.ts";
import type { JaasEntry } from "../../common/security/sasl/jaas.ts";
import type { SaslMechanism } from "../../common/security/sasl/mechanisms.ts";
import type { TokenRules, UnsignedTokenRules } from "../../common/security/sasl/oauth/jwt.ts";
import type { SslName } from "../../common/security/ssl_configs.ts";
import type { ConfiguredListener } from "../listeners/listeners.ts";

/** The listener name under which HTTP has its own configs, as in `listener.name.http.ssl.client.auth`. */
export const HTTP_LISTENER = "HTTP";

export interface TlsPlan {
  readonly settings: Pick<BrokerValues, SslName>;
  readonly clientAuth: ClientAuth;
}

/** Whether the plan names the CAs to trust. Otherwise the runtime's CAs are trusted. */
export function hasTrustStore({ settings }: TlsPlan): boolean {
  return Boolean(settings["ssl.truststore.location"] || settings["ssl.truststore.certificates"]);
}

/** Where the keys of an identity provider come from, and how often. */
export interface KeysPlan {
  readonly url: string;
  /** The JAAS entry whose `ssl.*` options say which CA signs the provider's certificate. */
  readonly jaas: JaasEntry | null;
  readonly refreshMs: number;
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
}

export type TokenPlan =
  | { readonly isSigned: true; readonly rules: TokenRules; readonly keys: KeysPlan }
  | { readonly isSigned: false; readonly rules: UnsignedTokenRules };

export interface SaslPlan {
  readonly mechanisms: readonly SaslMechanism[];
  /** The entry with the users of PLAIN. If it is null, PLAIN admits the users of the cluster, as SCRAM does. */
  readonly plainUsers: JaasEntry | null;
  /** Null unless OAUTHBEARER is offered. */
  readonly tokens: TokenPlan | null;
  /** The lifetime of a session by mechanism; 0 sets no limit. */
  readonly maxSessionMs: Readonly<Record<string, number>>;
  readonly maxTokenBytes: number;
  readonly refusalDelayMs: number;
}

/** The plan of a Kafka listener. With SASL its user is the principal, and otherwise a certificate's subject. */
export interface ListenerPlan extends ConfiguredListener {
  readonly role: "broker" | "controller";
  readonly tls: TlsPlan | null;
  readonly sasl: SaslPlan | null;
}

export interface HttpLoginPlan {
  /** The bearer tokens that are accepted beside the passwords of the cluster's users. */
  readonly tokens: TokenPlan | null;
  /** Whether health checks and metrics serve a client without credentials, as `User:ANONYMOUS`. */
  readonly admitsMonitoring: boolean;
}

/** The plan of the HTTP port, or of a port that serves only the schema registry. */
export interface HttpPlan {
  readonly role: "http" | "registry";
  readonly address: Address;
  readonly tls: TlsPlan | null;
  /** Null if every client is `User:ANONYMOUS`. */
  readonly login: HttpLoginPlan | null;
  /** The endpoints that need neither authentication nor permissions. */
  readonly open: readonly string[];
  /** False if changes of users, quotas and broker configs are refused, because they would bypass SASL. */
  readonly allowsAccessChanges: boolean;
}

/** How this node connects to a listener of other nodes. */
export interface PeerPlan {
  readonly name: string;
  readonly protocol: SecurityProtocol;
  readonly tls: TlsPlan | null;
}

export interface PortPlans {
  /** The listeners of the broker, then those of the controller. The first of the latter is the one that peers use. */
  readonly listeners: readonly ListenerPlan[];
  /** The HTTP port first, if there is one. */
  readonly http: readonly HttpPlan[];
  /** The listener whose port number gossip uses over UDP; null if gossip is disabled. */
  readonly gossip: ListenerPlan | null;
  readonly peers: { readonly brokers: PeerPlan; readonly controllers: PeerPlan };
  /** Null if every client may do everything. */
  readonly authorizer: AuthorizerRules | null;
  /** The inputs whose protection the operator has given up. */
  readonly ignored: readonly UnsupportedInput[];
}

/** Whether every client of a listener must prove who it is. */
export function authenticates({ tls, sasl }: Pick<ListenerPlan, "tls" | "sasl">): boolean {
  return sasl !== null || tls?.clientAuth === "required";
}

/** Returns a text that is equal for equal plans, or parts of plans. It contains their secrets. */
export function planKey(plan: unknown): string {
  return JSON.stringify(
    plan,
    (_, value) => value instanceof Map || value instanceof Set ? [...value] : value,
  );
}
