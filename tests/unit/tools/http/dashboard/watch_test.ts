/** What somebody sees of the events of the dashboard: groups and transactions that Kafka describes for the same user. */

import assert from "node:assert/strict";
import type {
  GroupSnapshot,
  Pulse,
  TransactionSnapshot,
} from "../../../../../src/tools/http/dashboard/snapshot.ts";
import { AclFilter, seriesFilter } from "../../../../../src/tools/http/dashboard/acl_filter.ts";
import { anybody, type Sender } from "../../../../../src/tools/http/sender.ts";
import {
  ClusterPermission,
  GroupPermission,
  TransactionPermission,
} from "../../../../../src/common/security/acl/permissions.ts";
import { layoutOf } from "./layout_of.ts";
import { groupRateSeries } from "../../../../../src/tools/http/dashboard/history/series_names.ts";

const seenBy = (sender: Sender, pulse: Pulse) => new AclFilter(sender, layoutOf([1])).pulse(pulse);

const transaction = (transactionalId: string | null): TransactionSnapshot => ({
  transactionalId,
  producerId: 1,
  startMs: 0,
  timeoutMs: -1,
  holds: [],
});

const pulse: Pulse = {
  atMs: 0,
  version: 1,
  metadataOffset: 0,
  offsets: null,
  offsetsAtMs: 0,
  groupsAtMs: 0,
  groups: null,
  quorum: null,
  storage: null,
  load: null,
  transactions: [transaction("pay-1"), transaction("ship-1"), transaction(null)],
};

Deno.test("dashboard updates omit the consumer groups on which the user lacks DESCRIBE permission", () => {
  const group = (groupId: string) => ({ groupId }) as GroupSnapshot;
  const seesMine: Sender = {
    ...anybody,
    has: (permission, name) => permission !== GroupPermission.DESCRIBE || name === "mine",
  };
  const both = { ...pulse, groups: [group("mine"), group("theirs")] };
  assert.deepEqual(seenBy(seesMine, both).groups, [group("mine")]);
  assert.equal(seenBy(anybody, both), both);
});

Deno.test("dashboard updates omit the transactions on which the user lacks DESCRIBE permission, and are unchanged for a full-access user", () => {
  const seesPay: Sender = {
    ...anybody,
    has: (permission, name) => permission !== TransactionPermission.DESCRIBE || name!.startsWith("pay-"),
  };
  const seen = seenBy(seesPay, pulse).transactions!.map(({ transactionalId }) => transactionalId);
  assert.deepEqual(seen, ["pay-1", null]);
  assert.equal(seenBy(anybody, pulse), pulse);
  assert.equal(seenBy({ ...anybody, has: () => false }, { ...pulse, transactions: null }).transactions, null);
});

/** May describe the topic and the group "b", and not the cluster. */
const seesB: Sender = {
  ...anybody,
  has: (permission, name) => permission !== ClusterPermission.DESCRIBE && name === "b",
};

Deno.test("a user who may describe only one topic and group gets no data on other topics, transactions or the quorum", () => {
  const one = layoutOf([1]);
  const filter = new AclFilter(seesB, { ...one, topics: [...one.topics, { ...one.topics[0]!, name: "b" }] });
  const places = ["a", "b"].map((topic) => ({ topic, partition: 0, offset: 1 }));
  const assigned = places.map(({ topic }) => ({ topic, partitions: [0] }));
  const members = [{ assigned }];
  const group = { groupId: "b", state: "", type: "", coordinator: 1, members };
  const seen = filter.pulse({
    ...pulse,
    offsets: [{ starts: [0], ends: [77] }, { starts: [0], ends: [3] }],
    groups: [{ ...group, committed: places, lags: [76, 2] }],
    storage: { disks: [], replicas: [{ broker: 1, topic: "a", partition: 0, sizeBytes: 77 }] },
  });
  assert.deepEqual(
    [filter.layout.topics.map(({ name }) => name), seen.offsets],
    [
      ["b"],
      [{
        starts: [0],
        ends: [3],
      }],
    ],
  );
  assert.deepEqual([seen.groups![0]!.lags, seen.transactions, seen.isQuorumHidden], [[2], [], true]);
  assert.equal(seen.groups![0]!.mayHideTopics, true);
  const own = { ...group, committed: places.slice(1), lags: [2] };
  assert.equal(filter.pulse({ ...pulse, groups: [own] }).groups![0]!.mayHideTopics, undefined);
  assert.equal(seen.mayHideGroups, undefined);
  const seesNoGroup: Sender = { ...anybody, has: (_, name) => name !== "hidden" };
  for (const one of [filter, new AclFilter(seesNoGroup, filter.layout)]) {
    assert.equal(one.pulse({ ...pulse, groups: [{ ...own, groupId: "hidden" }] }).mayHideGroups, true);
  }
  assert.doesNotMatch(JSON.stringify([filter.layout, seen]), /"a"|77/);
});

Deno.test("a user who may describe only one topic and one group gets the metric history of only that topic and that group", () => {
  const names = [
    "in",
    "in:a",
    "in:b",
    "out:a>b",
    "out:b>b",
    "out:b>c",
    "lag:b",
    "bytesIn",
  ];
  assert.deepEqual(names.filter(seriesFilter(seesB, names)), ["in:b", "out:b>b"]);
  assert.deepEqual(names.filter(seriesFilter(anybody, names)), names);
});

Deno.test("a group's metric history requires DESCRIBE on exactly that group, even if the group id is empty or contains a separator", () => {
  const ids = ["b", "b>b", ">b", ""];
  const seriesOf = (id: string) => [groupRateSeries(id), `out:b>${id}`, `lag:${id}`];
  const names = ids.flatMap(seriesOf);
  for (const id of ids) {
    const sender: Sender = {
      ...anybody,
      has: (permission, name) => permission !== GroupPermission.DESCRIBE || name === id,
    };
    assert.deepEqual(names.filter(seriesFilter(sender, names)), seriesOf(id));
  }
  assert.deepEqual(names.filter(seriesFilter(seesB, names)), ["out:b>b"]);
});

Deno.test("a user without DESCRIBE on the cluster gets topic metrics, but no quorum state or cluster-wide byte rate", () => {
  const sender: Sender = { ...anybody, has: (permission) => permission !== ClusterPermission.DESCRIBE };
  assert.equal(seenBy(sender, pulse).isQuorumHidden, true);
  const names = ["bytesIn", "in:a"];
  assert.deepEqual(names.filter(seriesFilter(sender, names)), ["in:a"]);
});
