/** Describes the plans of a node's ports for people: in `sluice broker --check`, the start log and `sluice doctor`. */

import type { Logger } from "../../common/core/logger.ts";
import { counted } from "../../common/core/text/amounts.ts";
import type { NodeFinding } from "../../common/metrics/samples.ts";
import { ANY_IPV4, formatAddress } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { plainUserCount } from "../../common/security/sasl/plain.ts";
import type { CurrentPlans } from "./current_plans.ts";
import {
  hasTrustStore,
  type HttpPlan,
  type ListenerPlan,
  type PortPlans,
  type SaslPlan,
  type TlsPlan,
} from "./plan.ts";

/** A port as the table shows it. It has no secret. */
interface PortRow {
  readonly port: string;
  readonly role: "broker" | "controller" | "http" | "registry" | "gossip";
  readonly address: string;
  readonly encryption: string;
  readonly admits: string;
  readonly principal: string;
  readonly authorization: string;
}

const ANONYMOUS = "ANONYMOUS";

/** `addressOf` returns where a port is open, which a plan does not know if the system chooses the port. */
export function portRows(
  { listeners, http, gossip, authorizer }: PortPlans,
  addressOf: (plan: ListenerPlan | HttpPlan) => Address = ({ address }) => address,
): PortRow[] {
  const authorization = authorizer === null
    ? "none"
    : authorizer.allowsUnruled
    ? "ACLs, open by default"
    : "ACLs";
  const placeOf = (plan: ListenerPlan | HttpPlan) => {
    const { host, port } = addressOf(plan);
    return formatAddress({ host: host || ANY_IPV4, port });
  };
  const rowOf = (plan: ListenerPlan | HttpPlan): PortRow => ({
    port: "name" in plan ? plan.name : plan.role.toUpperCase(),
    role: plan.role,
    address: placeOf(plan),
    encryption: plan.tls === null ? "none" : "TLS",
    ..."name" in plan ? listenerEntry(plan) : httpEntry(plan),
    authorization,
  });
  const rows = [...listeners, ...http].map(rowOf);
  if (gossip === null) return rows;
  const signed = {
    encryption: "none",
    admits: "signed datagrams",
    principal: "nodes",
    authorization: "cluster key",
  };
  return [...rows, { port: "GOSSIP", role: "gossip", address: placeOf(gossip), ...signed }];
}

/** A row as a sentence without its port's name, for output that has no columns. */
function rowText({ address, encryption, admits, principal, authorization }: PortRow): string {
  return `${address}; encryption: ${encryption}; admits: ${admits}; principal: ${principal}; authorization: ${authorization}`;
}

type Entry = Pick<PortRow, "admits" | "principal">;

function listenerEntry({ tls, sasl }: ListenerPlan): Entry {
  if (sasl !== null) {
    return { admits: [...certificateOf(tls), mechanismsText(sasl)].join(" and "), principal: "SASL user" };
  }
  if (tls === null || tls.clientAuth === "none") return { admits: "anyone", principal: ANONYMOUS };
  const subject = tls.settings["ssl.principal.mapping.rules"] === "DEFAULT" ? "subject" : "mapped subject";
  return tls.clientAuth === "required"
    ? { admits: certificateOf(tls)[0]!, principal: subject }
    : { admits: "anyone", principal: `${subject} or ${ANONYMOUS}` };
}

function httpEntry({ tls, login }: HttpPlan): Entry {
  if (login === null) return { admits: certificateOf(tls)[0] ?? "anyone", principal: ANONYMOUS };
  const credentials = login.tokens === null ? "password" : "password or signed token";
  return { admits: [...certificateOf(tls), credentials].join(" and "), principal: "HTTP user" };
}

function certificateOf(tls: TlsPlan | null): string[] {
  if (tls?.clientAuth !== "required") return [];
  return [hasTrustStore(tls) ? "certificate" : "certificate of any public CA"];
}

function mechanismsText({ mechanisms, plainUsers, tokens }: SaslPlan): string {
  const details: Readonly<Record<string, string>> = {
    PLAIN: plainUsers === null ? "cluster users" : counted(plainUserCount(plainUsers), "JAAS user"),
    OAUTHBEARER: tokens?.isSigned ? "signed tokens" : "unsigned tokens: anyone",
  };
  return mechanisms.map((name) => name in details ? `${name} (${details[name]})` : name).join(", ");
}

// Shows the plans of a running node's ports: in the log at its start, and as findings of `sluice doctor`.

interface OpenPorts {
  readonly listeners: { readonly addresses: ReadonlyMap<string, Address> };
  readonly peers: { readonly addresses: ReadonlyMap<string, Address> };
  readonly http: { readonly address: Address | null; readonly registryAddresses: readonly Address[] } | null;
}

/** Logs a line for each port, and returns a function that gives the same table later. */
export function reportPorts(
  { plans, logger }: { readonly plans: CurrentPlans; readonly logger: Logger },
  { listeners, peers, http }: OpenPorts,
): () => NodeFinding[] {
  const httpAddresses = [http?.address ?? [], http?.registryAddresses ?? []].flat();
  const rows = () =>
    portRows(plans.now, (plan) => {
      const bound = "name" in plan
        ? listeners.addresses.get(plan.name) ?? peers.addresses.get(plan.name)
        : httpAddresses[plans.now.http.indexOf(plan)];
      return bound ?? plan.address;
    });
  for (const { role: _, ...row } of rows()) logger.info("port plan", row);
  for (const { name, reason } of plans.now.ignored) {
    logger.info("ignoring a security input", { name, reason });
  }
  return () => [
    ...rows().map((row): NodeFinding => ({ status: "ok", check: `port ${row.port}`, detail: rowText(row) })),
    ...plans.now.ignored.map(({ name }): NodeFinding => ({
      status: "note",
      check: "security",
      detail: `${name} is listed in security.ignored.inputs, so its protection is missing`,
    })),
  ];
}
