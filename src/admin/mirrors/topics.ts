/** Finds out which topics belong to mirrors. */

import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed, NotServedError } from "../../client/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeMirrors } from "../../protocol/own/mirrors.ts";

/** By topic: its mirror, and whether it is still read-only. */
type MirroredTopics = ReadonlyMap<string, { readonly mirror: string; readonly isReadOnly: boolean }>;

/**
 * Returns those of `topics` that belong to an existing mirror, including promoted ones. Null means unknown: a broker of
 * an earlier release responds only to users with DESCRIBE on the cluster.
 */
export async function mirroredTopics(
  cluster: Cluster,
  topics: readonly string[],
): Promise<MirroredTopics | null> {
  if (topics.length === 0) return new Map();
  try {
    const response = await cluster.sendToAny(describeMirrors, { ownersOf: topics });
    if (response.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return null;
    mustSucceed("cannot describe mirrors", response);
    // An earlier release ignores `ownersOf`, and describes all mirrors.
    const described = response.mirrors.flatMap((one) =>
      one.topics.map(({ name: topic, state }) => ({ topic, mirror: one.name, state }))
    );
    return new Map(
      [...response.owners, ...described].map((
        { topic, mirror, state },
      ) => [topic, { mirror, isReadOnly: state !== "promoted" }]),
    );
  } catch (error) {
    if (error instanceof NotServedError) return new Map();
    throw error;
  }
}
