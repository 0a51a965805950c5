/** Reads and raises the feature levels of a cluster (KIP-584). */

import { apiVersions } from "../../common/protocol/messages/18_api_versions.ts";
import { updateFeatures } from "../../common/protocol/messages/57_update_features.ts";
import type { Cluster } from "../cluster.ts";
import { mustSucceed } from "../errors.ts";
import { callController } from "./call.ts";

export interface Feature {
  readonly name: string;
  /** The finalized level; 0 while the feature is off. */
  readonly level: number;
  /** The highest level that all running brokers support. */
  readonly supportedLevel: number;
}

/** Returns the cluster's features, sorted by name. Throws if any broker does not respond. */
export async function describeFeatures(cluster: Cluster): Promise<Feature[]> {
  await cluster.refresh([]);
  const request = { clientSoftwareName: "sluice", clientSoftwareVersion: cluster.options.softwareVersion };
  const responses = await Promise.all([...cluster.brokers.keys()].map(async (id) => {
    const response = await cluster.send(id, apiVersions, request);
    mustSucceed(`cannot describe the features of broker ${id}`, response);
    return response;
  }));
  const [newest] = responses.toSorted((a, b) =>
    Number(b.finalizedFeaturesEpoch) - Number(a.finalizedFeaturesEpoch)
  );
  const names = new Set(
    responses.flatMap(({ supportedFeatures = [] }) => supportedFeatures.map(({ name }) => name)),
  );
  return [...names].sort().map((name) => {
    const named = (one: { readonly name: string }) => one.name === name;
    return {
      name,
      level: newest!.finalizedFeatures?.find(named)?.maxVersionLevel ?? 0,
      supportedLevel: Math.min(
        ...responses.map((one) => one.supportedFeatures?.find(named)?.maxVersion ?? 0),
      ),
    };
  });
}

/**
 * Raises the feature levels atomically: all of them or none. The controller checks that every registered node supports
 * them.
 */
export async function raiseFeatures(
  cluster: Cluster,
  levels: ReadonlyMap<string, number>,
  { validateOnly }: { readonly validateOnly: boolean },
): Promise<void> {
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({ feature, maxVersionLevel }));
  const response = await callController(cluster, updateFeatures, { featureUpdates, validateOnly });
  for (const outcome of [response, ...response.results ?? []]) {
    mustSucceed("cannot raise feature levels", outcome);
  }
}
