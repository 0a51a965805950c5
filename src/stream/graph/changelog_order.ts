/**
 * Computes the order in which an at-least-once commit writes changelogs: downstream stores first. A crash between two
 * writes then repeats a result instead of losing it.
 */

import { reachable } from "../../common/core/collections/reachable.ts";
import type { StoreSpec } from "../stores/store.ts";
import { changedStores, nodesFrom } from "./flow.ts";
import type { Topology } from "./topology.ts";

/**
 * Returns a rank for each changelog; lower ranks go first. A store that remembers having passed a result on has a
 * higher rank than the stores that got it. After a crash between the two, the result then comes again.
 */
export function changelogRanks({ subtopologies }: Topology): ReadonlyMap<string, number> {
  return new Map(subtopologies.flatMap(({ nodes, stores }) => {
    const after = new Map(nodes.map((node) => [node, nodesFrom(node.children)]));
    // An operator may list the store of an earlier one only to read it, as `suppress` does.
    const filled = new Map(nodes.map((node) => {
      const earlier = nodes.filter((one) => after.get(one)!.includes(node)).flatMap(changedStores);
      return [node, changedStores(node).filter((store) => !earlier.includes(store))];
    }));
    const storesAfter = (store: StoreSpec) =>
      nodes.filter((node) => filled.get(node)!.includes(store)).flatMap((node) => after.get(node)!)
        .flatMap((node) => filled.get(node) ?? []);
    return stores.map(({ spec, changelog }) =>
      [changelog.topic, reachable([spec], storesAfter).size] as const
    );
  }));
}
