/** The findings of `sluice doctor` that only a broker can make: whether it reaches other nodes over TCP and UDP. */

import { messageOf } from "../common/core/errors.ts";
import type { NodeId } from "../common/core/ids.ts";
import { peerEndpoint } from "../common/metadata/machines.ts";
import type { NodeFinding } from "../common/metrics/samples.ts";
import { formatAddress, isSameAddress } from "../common/platform/network/address.ts";
import { type Address, NetworkError } from "../common/platform/network/network.ts";
import type { MetadataQuorum } from "../engine/quorum/metadata_quorum.ts";
import type { GossipPart } from "./gossip_part.ts";
import { interBrokerListener } from "./login/peer_login.ts";
import type { NodeContext } from "./node_context.ts";

const PROBE_TIMEOUT_MS = 3_000;
/** A broker probes the voters and this many brokers after itself, so that the cost grows linearly with the cluster. */
const MAX_PROBED_BROKERS = 5;

interface ProbingNode {
  readonly id: NodeId;
  readonly quorum: MetadataQuorum;
  readonly gossip: GossipPart | null;
}

interface PeerListenerAddress {
  readonly id: NodeId;
  readonly role: "broker" | "controller";
  readonly address: Address;
}

export async function peerFindings(context: NodeContext, node: ProbingNode): Promise<NodeFinding[]> {
  const all = listenersToProbe(node, interBrokerListener(context.config));
  const own = all.filter(({ id }) => id === node.id);
  const peers = Map.groupBy(all.filter(({ id }) => id !== node.id), ({ id }) => id);
  const findings = await Promise.all([...peers].map(async ([id, listeners]): Promise<NodeFinding[]> => {
    const silent = node.gossip?.silentAddressOf(id, PROBE_TIMEOUT_MS);
    const failures = (await Promise.all(listeners.map((one) => connectionFindings(context, one, { own }))))
      .flat();
    // If TCP fails too, silence says nothing about UDP.
    const address = failures.length === 0 && await silent;
    if (!address) return failures;
    const detail =
      `node ${id} accepts TCP connections, but does not respond to UDP at ${formatAddress(address)}, so ` +
      "failover can take broker.session.timeout.ms; allow UDP in both directions, unless that node runs without gossip";
    return [{ status: "note", check: "gossip", detail }];
  }));
  return findings.flat();
}

/** Includes the node's own listeners. Leaves out fenced nodes, which `doctor` reports anyway. */
function listenersToProbe(
  { id: ownId, quorum: { image, voters } }: ProbingNode,
  listener: string,
): PeerListenerAddress[] {
  const isRunning = (id: NodeId) => image.brokers.get(id)?.fenced !== true;
  const ids = [...image.brokers.keys()].filter(isRunning).sort((a, b) => a - b);
  const next = [...ids.filter((id) => id > ownId), ...ids].slice(0, MAX_PROBED_BROKERS);
  return [...new Set([ownId, ...next, ...voters.map(({ id }) => id).filter(isRunning)])].flatMap((id) => {
    const broker = image.brokers.get(id);
    const addresses = [
      ["broker", broker && peerEndpoint(broker, listener)],
      ["controller", voters.find((one) => one.id === id)?.endpoints[0]],
    ] as const;
    return addresses.flatMap(([role, address]) => address ? [{ id, role, address }] : []);
  });
}

async function connectionFindings(
  { towards }: NodeContext,
  { id, role, address }: PeerListenerAddress,
  { own }: { readonly own: readonly PeerListenerAddress[] },
): Promise<NodeFinding[]> {
  const problem = own.some((one) => isSameAddress(one.address, address))
    ? { reason: "both nodes advertise that address", advice: "give each node its own --advertise" }
    : await towards[`${role}s`].connect(address, { timeoutMs: PROBE_TIMEOUT_MS }).then(
      (one) => void one.close(),
      (error) => ({ reason: messageOf(error), advice: adviceFor(error, role) }),
    );
  if (problem === undefined) return [];
  const detail = `it cannot reach ${role} ${id} at its advertised address ${formatAddress(address)} ` +
    `(${problem.reason}); ${problem.advice}`;
  return [{ status: "wrong", check: "network", detail }];
}

function adviceFor(error: unknown, role: PeerListenerAddress["role"]): string {
  if (error instanceof NetworkError && error.code === "tls") return "check the certificates of both nodes";
  const flag = role === "broker" ? "--listen" : "--controller-listen";
  return `check the firewall, and that node's ${flag} and --advertise`;
}
