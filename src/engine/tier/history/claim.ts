/**
 * Reads and encodes a cluster's claim: a lease on the right to write to tiered storage. The claim is stored in the
 * object `clusters/CLUSTERID.writer`.
 *
 * The lease is needed because a restored or rebuilt cluster has the same id as the original, and both may be running.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { isTerm, MAX_TERMS } from "../../../common/core/store_terms.ts";
import { ManifestFields } from "../catalogue/manifest_fields.ts";
import { CLUSTERS, clustersIn } from "../store/marked_store.ts";
import { getIfPresent, type ObjectStore, StoreError } from "../store/object_store.ts";
import { History } from "./history.ts";

/** The maximum interval between two renewals of the writer's claim, unless the claim is idle. */
export const MAX_RENEWAL_MS = 10_000;

/**
 * The states of a cluster's claim (its lease on tiered storage):
 * - "tentative": the cluster may store objects. It may not remove any, because the previous holder may still be alive.
 * - "firm": the cluster may store and remove objects.
 * - "released": the cluster's last broker has stopped.
 */
const STATES = ["tentative", "firm", "released"] as const;

export interface Claim {
  /**
   * The controller terms of the cluster that holds this claim, oldest first. Each newly active controller begins a term
   * with a random id. The list distinguishes the cluster from a restored copy with the same cluster id.
   */
  readonly terms: readonly string[];
  readonly state: (typeof STATES)[number];
  /** A random value that changes with each renewal of the claim. */
  readonly renewal: string;
  readonly renewalMs: number;
  /** True if a node may be idle, and renew the claim less often. The lease then lasts longer. */
  readonly isIdle?: boolean;
  /**
   * Set if this cluster took over the object store from another cluster with the same id; otherwise null. It holds the
   * wall-clock time of the takeover, and the id of the controller term in which it happened.
   */
  readonly takeover: { readonly wallMs: number; readonly term: string } | null;
}

export function claimKey(clusterId: string): string {
  return `${CLUSTERS}${clusterId}.writer`;
}

export function encodeClaim(claim: Claim): Uint8Array {
  return encodeUtf8(JSON.stringify({ version: 1, ...claim }));
}

/**
 * Reads a cluster's claim on the object store; returns null if there is none. Throws StoreError, and DecodeError if the
 * claim is corrupt.
 */
export async function readClaim(store: ObjectStore, clusterId: string): Promise<Claim | null> {
  try {
    const bytes = await getIfPresent(store, claimKey(clusterId));
    return bytes && decodeClaim(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new DecodeError(`${claimKey(clusterId)} is corrupt: ${error.message}`);
  }
}

/**
 * Reads a cluster's history from the object `clusters/CLUSTERID.writer`, for callers that do not have the cluster's
 * metadata. The history tells which stored objects belong to the cluster; see history.ts. Throws StoreError.
 */
export async function readHistory(store: ObjectStore, clusterId: string): Promise<History> {
  try {
    const claim = await readClaim(store, clusterId);
    return claim === null ? History.ANY : new History(claim.terms);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new StoreError(
      `${error.message}. A running cluster repairs this object automatically. If the cluster is ` +
        "stopped, delete the object",
    );
  }
}

/**
 * Returns the combined history of all clusters that share a store. It tells which stored objects belong to any of these
 * clusters; see history.ts. Throws StoreError.
 */
export async function readHistories(store: ObjectStore): Promise<History> {
  const marks = await clustersIn(store);
  const histories = await Promise.all(marks.map((clusterId) => readHistory(store, clusterId)));
  const terms = histories.flatMap(({ terms }) => terms).sort();
  return terms.length === 0 ? History.ANY : new History(terms);
}

function decodeClaim(bytes: Uint8Array): Claim {
  const fields = ManifestFields.parse(bytes);
  const terms = fields.value("terms");
  const state = STATES.find((one) => one === fields.value("state"));
  if (
    fields.value("version") !== 1 || state === undefined || !Array.isArray(terms) || terms.length > MAX_TERMS
  ) {
    throw new DecodeError(
      `the object has invalid content; expected version 1, a valid "state", and at most ${MAX_TERMS} ` +
        'entries in "terms"',
    );
  }
  const takeover = fields.value("takeover") === null ? null : fields.fields("takeover");
  return {
    terms: terms.map(termIn),
    state,
    renewal: String(fields.value("renewal")),
    renewalMs: Math.min(fields.number("renewalMs"), MAX_RENEWAL_MS),
    isIdle: fields.value("isIdle") === true,
    takeover: takeover && { wallMs: takeover.number("wallMs"), term: termIn(takeover.value("term")) },
  };
}

function termIn(value: unknown): string {
  if (typeof value === "string" && isTerm(value)) return value;
  throw new DecodeError(`invalid id "${String(value).slice(0, 40)}" in the field "terms" or "takeover.term"`);
}
