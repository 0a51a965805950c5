/** Bugs that show only when an operator forms, changes or recovers a cluster. */

import type { Mutation } from "./mutations.ts";

const bugs: readonly Mutation[] = [
  {
    name: "operator: form a cluster from an empty directory",
    in: "checkFormation",
    find: "!isEmpty ||",
    replace: "true ||",
  },
  {
    name: "operator: readmit a removed node at its restart",
    in: "findMembership",
    find: "joins: existing === null",
    replace: "joins: true",
  },
  {
    name: "operator: start a copy beside its original",
    in: "checkOriginalStopped",
    find: "address === undefined",
    replace: "true",
  },
  {
    name: "operator: start a voter without the controller role",
    in: "checkRoles",
    find: '!roles.includes("controller")',
    replace: "false",
  },
  {
    name: "operator: start a node with replicas without the broker role",
    in: "checkRoles",
    find: "if (count === 0) return;",
    replace: "return;",
  },
  {
    name: "operator: keep the derived cluster id after a move",
    in: "findMembership",
    find: "await clusterIdOfVoters(config, search) ?? derivedId",
    replace: "derivedId",
  },
  {
    name: "operator: never replace a dead broker",
    in: "Rebalancer.run",
    find: "down?.inMs === 0",
    replace: "false",
  },
  {
    name: "operator: free nothing within a segment",
    in: "splitAtStart",
    find: "if (start === null) return;",
    replace: "return;",
  },
];

export const operatorMutations = bugs.map((bug) => ({ operator: true, nodes: "3..5", seeds: 150, ...bug }));
