/** Temporary faults of the object store of a cluster. */

import type { Prng } from "../prng.ts";
import type { Bucket } from "../store/bucket.ts";
import { soundStore, type StoreConduct } from "../store/store_conduct.ts";
import type { FaultInjector } from "./fault_injector.ts";
import type { FaultKind, StoreKind } from "./fault_kinds.ts";

/** How long a store fault lasts, in milliseconds: shorter and longer than the retry back-off of its clients. */
const TROUBLES_MS = [300, 2000, 8000] as const;

const troubles: Readonly<Record<StoreKind, (prng: Prng) => Partial<StoreConduct>>> = {
  "store-slow": (prng) => ({
    latencyUs: prng.pick([[100_000, 800_000], [1_000_000, 4_000_000]] as const),
  }),
  "store-full": () => ({ writeRefusal: "507 InsufficientStorage: the store is full" }),
  "store-gone": () => ({ refusal: "404 NoSuchBucket: The specified bucket does not exist" }),
  "store-denies": () => ({ refusal: "403 AccessDenied: Access Denied" }),
  "store-half": (prng) => ({ halfChance: prng.pick([0.1, 0.5]) }),
  "store-lists-late": (prng) => ({ lateListingUs: prng.pick([500_000, 5_000_000]) }),
  "store-busy": (prng) => ({ busyChance: prng.pick([0.1, 0.6]) }),
  "store-lost-answer": (prng) => ({ lostAnswerChance: prng.pick([0.05, 0.3]) }),
};

export function isStoreKind(kind: FaultKind): kind is StoreKind {
  return Object.hasOwn(troubles, kind);
}

/** Begins a store fault; other store faults may be active at the same time. */
export function troubleStore(
  bucket: Bucket | null,
  kind: StoreKind,
  { injector, prng }: { readonly injector: Pick<FaultInjector, "later">; readonly prng: Prng },
): void {
  if (bucket === null) return;
  const trouble = troubles[kind](prng);
  bucket.conduct = { ...bucket.conduct, ...trouble };
  const names = Object.keys(trouble) as (keyof StoreConduct)[];
  const sound = Object.fromEntries(names.map((name) => [name, soundStore[name]]));
  injector.later(prng.pick(TROUBLES_MS), () => bucket.conduct = { ...bucket.conduct, ...sound });
}
