/** Checks the advertised address, the clock and the build of each broker, and collects the broker's own findings. */

import { isItself } from "../../../client/admin/brokers.ts";
import { clockAheadMs } from "../../../client/admin/cluster.ts";
import type { BrokerOverview, ClusterOverview } from "../../../client/admin/overview.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { ClientConnection } from "../../../client/connection/connection.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeLogDirs } from "../../../common/protocol/messages/35_describe_log_dirs.ts";
import { describeCluster } from "../../../common/protocol/messages/60_describe_cluster.ts";
import { type Finding, shortened } from "./finding.ts";

const MAX_CLOCK_DIFFERENCE_MS = 1_000;
/** A fenced broker is usually down, so it gets little time for each step of a connection. */
const FENCED_WAIT_MS = 2_000;
const SPLIT_ADVICE =
  "if a node has started with an empty directory, first copy the records that it has taken since. " +
  "Then stop it, and mount its disk, or empty the directory and start it with --join";

export async function brokerFindings(
  cluster: Cluster,
  overview: ClusterOverview,
  unreachable: readonly number[] = [],
): Promise<Finding[]> {
  const { brokers, quorum, clusterId } = overview;
  const addresses = await Promise.all(
    brokers.map(async (broker) =>
      broker.state === "fenced"
        ? await fencedFindings(cluster, broker, { controllerId: quorum?.leaderId, clusterId })
        : [await checkAddress(cluster, broker, { brokers, unreachable })]
    ),
  );
  const alive = brokers.filter(({ state }) => state !== "fenced");
  const [clock, own] = await Promise.all([
    clocks(cluster, alive),
    // Apache Kafka, and a broker that has not responded, have no build.
    Promise.all(alive.filter(({ build }) => build !== null).map(({ id }) => ownFindings(cluster, id))),
  ]);
  return [
    ...addresses.flat(),
    ...await splitFindings(cluster, overview),
    clock,
    builds(alive),
    ...own.flat(),
  ];
}

/** Returns the findings that a broker derives from its own health checks and metrics. */
async function ownFindings(cluster: Pick<Cluster, "send">, brokerId: number): Promise<Finding[]> {
  try {
    const response = await cluster.send(brokerId, describeLogDirs, { topics: [], wantsFindings: true });
    mustSucceed("cannot query the broker", response);
    const findings = (response.findings ?? []).map(({ status, check, detail }): Finding => ({
      status: status === "ok" || status === "wrong" ? status : "note",
      check: `${check} of broker ${brokerId}`,
      detail,
    }));
    return [...Map.groupBy(findings, ({ check }) => check)].flatMap(([check, same]) =>
      shortened(same, check)
    );
  } catch (error) {
    return [{
      status: "note",
      check: `health of broker ${brokerId}`,
      detail: `cannot be checked: ${messageOf(error)}`,
    }];
  }
}

/** A fenced broker that still responds is cut off. Its own findings name the links that are broken. */
async function fencedFindings(
  cluster: Cluster,
  { id, host, port }: BrokerOverview,
  { controllerId, clusterId }: { readonly controllerId: number | undefined; readonly clusterId: string },
): Promise<Finding[]> {
  const wrong = (detail: string): Finding => ({ status: "wrong", check: `broker ${id}`, detail });
  const down = wrong(
    "it is registered, but the controller gets no heartbeats from it; is it running? If it is gone for " +
      `good, run "sluice cluster remove ${id}"`,
  );
  // Whatever keeps the broker from responding, the finding is that it is down.
  const connection = await tryConnect(cluster, { host, port });
  if (connection === null) return [down];
  try {
    const direct: Pick<Cluster, "send"> = { send: (_, api, request) => connection.send(api, request) };
    const otherId = await otherClusterId(connection, clusterId);
    if (otherId !== null) {
      return [wrong(
        `a node of another cluster (${otherId}) responds at its address ${
          formatAddress({ host, port })
        }; ${SPLIT_ADVICE}`,
      )];
    }
    if (!await isItself(direct, id).catch(() => false)) return [down];
    const controller = controllerId === undefined ? "the controller" : `controller ${controllerId}`;
    const detail =
      `it is running, but ${controller} gets no heartbeats from it; check the network between the two`;
    return [wrong(detail), ...await ownFindings(direct, id)];
  } finally {
    connection.close();
  }
}

/** A cluster that was formed by mistake knows nothing of the real one, but the bootstrap addresses still lead to both. */
async function splitFindings(cluster: Cluster, { brokers, clusterId }: ClusterOverview): Promise<Finding[]> {
  const { bootstrap } = cluster.options;
  const known = new Set(brokers.map(formatAddress));
  const others = bootstrap.length > 1 ? bootstrap.filter((one) => !known.has(formatAddress(one))) : [];
  const findings = await Promise.all(others.map(async (address): Promise<Finding[]> => {
    const connection = await tryConnect(cluster, address);
    const otherId = connection && await otherClusterId(connection, clusterId);
    connection?.close();
    if (otherId === null) return [];
    const detail = `${
      formatAddress(address)
    } belongs to cluster ${otherId}, not to ${clusterId}; ${SPLIT_ADVICE}`;
    return [{ status: "wrong", check: "bootstrap addresses", detail }];
  }));
  return findings.flat();
}

function tryConnect({ options }: Cluster, address: Address): Promise<ClientConnection | null> {
  return ClientConnection.open(address, { ...options, connectTimeoutMs: FENCED_WAIT_MS }).catch(() => null);
}

/** The cluster of the node behind `connection`; null if that is `clusterId`, or the node does not say. */
async function otherClusterId(connection: ClientConnection, clusterId: string): Promise<string | null> {
  const request = { includeClusterAuthorizedOperations: false };
  const found = await connection.send(describeCluster, request).catch(() => null);
  return found?.errorCode === ErrorCode.NONE && found.clusterId !== clusterId ? found.clusterId : null;
}

/** Names the build of each broker. Different builds work together, but should be left only during an upgrade. */
function builds(brokers: readonly BrokerOverview[]): Finding {
  const groups = Map.groupBy(brokers, ({ build }) => build ?? "unknown");
  const detail = [...groups].map(([build, same]) =>
    `${build} on ${same.length === 1 ? "broker" : "brokers"} ${same.map(({ id }) => id).join(", ")}`
  ).join("; ");
  return { status: groups.size === 1 && !groups.has("unknown") ? "ok" : "note", check: "build", detail };
}

/**
 * Checks that a broker responds at its advertised address. A wrong advertised address is the most common problem with
 * containers and forwarded ports.
 */
async function checkAddress(
  cluster: Cluster,
  { id, host, port }: BrokerOverview,
  { brokers, unreachable }: { brokers: readonly BrokerOverview[]; unreachable: readonly number[] },
): Promise<Finding> {
  const address = formatAddress({ host, port });
  const finding = (status: Finding["status"], detail: string) => ({ status, check: `broker ${id}`, detail });
  try {
    const isThere = await isItself(cluster, id);
    if (isThere && unreachable.includes(id)) {
      return finding(
        "wrong",
        `it responds at ${address}, but gives clients another address, which is not reachable from here; set advertised.listeners`,
      );
    }
    if (isThere) return finding("ok", `it responds at its advertised address ${address}`);
    if (isThere === null) {
      return finding("note", `a broker responds at ${address}, but does not report its id`);
    }
    const sharers = brokers.filter((one) => one.id !== id && one.host === host && one.port === port);
    const who = sharers.length === 1 ? `broker ${sharers[0]!.id}` : "another broker";
    return finding(
      "wrong",
      `it advertises ${address}, but ${who} responds there; set the right address in advertised.listeners`,
    );
  } catch (error) {
    return finding(
      "wrong",
      `it advertises ${address}, which is not reachable from here (${messageOf(error)}); start the broker, ` +
        "or set another address in advertised.listeners",
    );
  }
}

/**
 * Compares each broker's clock with this machine's clock, because time-based retention depends on the clocks of brokers
 * and producers.
 */
async function clocks(cluster: Cluster, brokers: readonly BrokerOverview[]): Promise<Finding> {
  const check = "clock";
  const told = await Promise.all(
    brokers.map(async ({ id }) => ({ id, aheadMs: await clockAheadMs(cluster, id) })),
  );
  const wrong = told.flatMap(({ id, aheadMs }) => {
    if (aheadMs === null || Math.abs(aheadMs) <= MAX_CLOCK_DIFFERENCE_MS) return [];
    const seconds = Math.round(Math.abs(aheadMs) / 1000);
    return [
      `the clock of broker ${id} is ${seconds} s ${aheadMs > 0 ? "ahead of" : "behind"} this machine's`,
    ];
  });
  if (wrong.length > 0) {
    return { status: "wrong", check, detail: `${wrong.join(", ")}; retention depends on these clocks` };
  }
  const silent = told.filter(({ aheadMs }) => aheadMs === null).map(({ id }) => id);
  return silent.length > 0 || told.length === 0
    ? { status: "note", check, detail: `cannot get the time of broker ${silent.join(", ")}`.trimEnd() }
    : { status: "ok", check, detail: "all broker clocks are within a second of this machine's" };
}
