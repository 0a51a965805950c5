/** Streams groups (KIP-1071). */

import { boolean, int, INT_MAX, javaClass, list, long } from "../../definition.ts";

export const streamsGroupConfigs = {
  "group.streams.acceptable.recovery.lag": long(
    "The maximum lag, in records, at which a replica of a task's state counts as caught up.",
    10_000,
    { min: 0, acts: true, internal: true },
  ),
  "group.streams.assignor.offload.enable": boolean(
    "Whether assignments of streams groups are computed in the background.",
    true,
    { internal: true, update: "cluster-wide" },
  ),
  "group.streams.assignors": list("The assignors that streams groups may use; the first is the default.", [
    "sticky",
  ]),
  "group.streams.max.warmup.replicas": int(
    "The maximum number of warm-up replicas that a group may set.",
    20,
    {
      min: 0,
      internal: true,
    },
  ),
  "group.streams.min.task.offset.interval.ms": int(
    "The shortest task offset interval that a group may set.",
    15_000,
    { min: 1, acts: true, internal: true },
  ),
  "group.streams.num.warmup.replicas": int(
    "How many warm-up replicas a streams group may restore at the same time before tasks move.",
    2,
    { min: 0, internal: true },
  ),
  "group.streams.rack.aware.assignment.tags": list(
    "The client tags used to spread the standby replicas of a task.",
    [],
    { acts: true, differs: "Kafka 4.4 only reports members that lack them." },
  ),
  "group.streams.task.offset.interval.ms": int(
    "How often members report the offsets of their tasks.",
    60_000,
    { min: 1, acts: true, internal: true },
  ),
  "group.streams.topology.description.plugin.class": javaClass(
    "The class that keeps descriptions of streams groups' topologies.",
    null,
  ),
  "group.streams.assignment.interval.ms": int(
    "The minimum time between two assignments of a streams group.",
    1000,
    { min: 0, acts: true, update: "cluster-wide" },
  ),
  "group.streams.min.assignment.interval.ms": int(
    "The shortest assignment interval that a group may set.",
    0,
    {
      min: 0,
      acts: true,
    },
  ),
  "group.streams.max.assignment.interval.ms": int(
    "The longest assignment interval that a group may set.",
    15_000,
    {
      min: 0,
      acts: true,
    },
  ),
  "group.streams.heartbeat.interval.ms": int(
    "The heartbeat interval of streams group members.",
    5000,
    { min: 1, acts: true },
  ),
  "group.streams.min.heartbeat.interval.ms": int(
    "The shortest heartbeat interval that a group may set.",
    5000,
    {
      min: 1,
      acts: true,
    },
  ),
  "group.streams.max.heartbeat.interval.ms": int(
    "The longest heartbeat interval that a group may set.",
    15_000,
    {
      min: 1,
      acts: true,
    },
  ),
  "group.streams.session.timeout.ms": int(
    "The session timeout of streams group members.",
    45_000,
    { min: 1, acts: true },
  ),
  "group.streams.min.session.timeout.ms": int("The shortest session timeout that a group may set.", 45_000, {
    min: 1,
    acts: true,
  }),
  "group.streams.max.session.timeout.ms": int("The longest session timeout that a group may set.", 60_000, {
    min: 1,
    acts: true,
  }),
  "group.streams.initial.rebalance.delay.ms": int(
    "How long the coordinator waits for more members before the first assignment of an empty streams group.",
    3000,
    { min: 0, acts: true },
  ),
  "group.streams.max.size": int("How many members a streams group may have.", INT_MAX, {
    min: 1,
    acts: true,
  }),
  "group.streams.num.standby.replicas": int(
    "The number of standby replicas of each task's state in a streams group.",
    0,
    { min: 0, acts: true },
  ),
  "group.streams.max.standby.replicas": int(
    "The maximum number of standby replicas that a group may set.",
    2,
    { min: 0, acts: true },
  ),
} as const;
