/** Finds the broker with the newest metadata, because a broker that is cut off keeps describing the past. */

import { within } from "../../common/platform/time/within.ts";
import { metadata } from "../../common/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../common/protocol/messages/18_api_versions.ts";
import { Cluster } from "../cluster.ts";
import { isConnectionError } from "../errors.ts";

/** The comparison leaves out a broker that is silent for this long, plus a few times as long as the first one took. */
const MIN_WAIT_MS = 1_000;

/** Returns how far a broker has applied the metadata log. KRaft reports that offset as the epoch of its features. */
export async function metadataOffsetOf(cluster: Cluster, brokerId: number): Promise<number> {
  const request = { clientSoftwareName: "sluice", clientSoftwareVersion: cluster.options.softwareVersion };
  return (await cluster.send(brokerId, apiVersions, request)).finalizedFeaturesEpoch;
}

/**
 * Calls `task` with a client that asks a broker with the newest metadata. That is `cluster` itself, unless the brokers
 * disagree about which of them are alive.
 */
export async function withNewestView<T>(
  cluster: Cluster,
  task: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const id = await dissentingBroker(cluster);
  const address = id === null ? undefined : cluster.brokers.get(id);
  if (id === null || address === undefined) return await task(cluster);
  const informed = new Cluster({ ...cluster.options, bootstrap: [address], nearestBrokerId: id });
  return await task(informed).finally(() => informed.close());
}

async function dissentingBroker(cluster: Cluster): Promise<number | null> {
  const { clock, timers } = cluster.options;
  const startMs = clock.monotonicMs();
  const ids = (await cluster.refresh([])).brokers.map(({ nodeId }) => nodeId);
  if (ids.length < 2) return null;
  const waitMs = MIN_WAIT_MS + 3 * (clock.monotonicMs() - startMs);
  const unlessSilent = <T>(response: Promise<T>) =>
    within(timers, waitMs, response).catch((error) => {
      if (isConnectionError(error)) return null;
      throw error;
    });
  const offsets = await Promise.all(ids.map((id) => unlessSilent(metadataOffsetOf(cluster, id))));
  const known = offsets.filter((offset) => offset !== null);
  if (new Set(known).size < 2) return null;
  const newest = ids[offsets.indexOf(Math.max(...known))]!;
  const view = await unlessSilent(
    cluster.send(newest, metadata, { topics: [], allowAutoTopicCreation: false }),
  );
  const agrees = view === null ||
    view.brokers.length === ids.length && view.brokers.every(({ nodeId }) => ids.includes(nodeId));
  return agrees ? null : newest;
}
