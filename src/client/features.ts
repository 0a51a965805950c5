/** Reads the feature levels that decide which protocols a client may use (KIP-584). */

import { apiVersions } from "../common/protocol/messages/18_api_versions.ts";
import type { Cluster } from "./cluster.ts";

/** The finalized level of one feature, read from any broker; 0 if the feature is disabled or unknown. */
export async function featureLevel(cluster: Cluster, name: string): Promise<number> {
  const response = await cluster.sendToAny(apiVersions, {
    clientSoftwareName: "sluice",
    clientSoftwareVersion: cluster.options.softwareVersion,
  });
  return response.finalizedFeatures?.find((one) => one.name === name)?.maxVersionLevel ?? 0;
}
