/** Finds out which topics belong to mirrors. */

import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed, NotServedError } from "../../../client/errors.ts";
import { describeMirrors } from "../../../common/protocol/own/mirrors.ts";

/** By topic: its mirror, and whether it is still read-only. */
type MirroredTopics = ReadonlyMap<string, { readonly mirror: string; readonly isReadOnly: boolean }>;

/** Returns those of `topics` that belong to an existing mirror, including promoted ones. */
export async function mirroredTopics(
  cluster: Cluster,
  topics: readonly string[],
): Promise<MirroredTopics> {
  if (topics.length === 0) return new Map();
  try {
    const response = await cluster.sendToAny(describeMirrors, { ownersOf: topics });
    mustSucceed("cannot describe mirrors", response);
    return new Map(
      response.owners.map((
        { topic, mirror, state },
      ) => [topic, { mirror, isReadOnly: state !== "promoted" }]),
    );
  } catch (error) {
    if (error instanceof NotServedError) return new Map();
    throw error;
  }
}
