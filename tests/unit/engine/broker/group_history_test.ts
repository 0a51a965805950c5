/** The memory limits of a broker's recent group events. */

import assert from "node:assert/strict";
import { GroupHistory } from "../../../../src/engine/broker/groups/group_history.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";

const newHistory = (sources: Partial<ConstructorParameters<typeof GroupHistory>[1]> = {}) =>
  new GroupHistory(
    { clock: { monotonicMs: () => 0 }, logger: silentLogger },
    { readers: { receivedBy: () => null }, hasGroup: () => true, ...sources },
  );

Deno.test("a group's history keeps only the last five events of each kind, and is cleared when the group is deleted", () => {
  const history = newHistory();
  history.add({ groupId: "g", kind: "rebalanced", reason: "first" });
  for (let count = 0; count < 100; count++) {
    history.add({ groupId: "g", kind: "commit-refused", reason: `${count}` });
  }
  assert.deepEqual(history.of("g").map(({ reason }) => reason), ["first", "95", "96", "97", "98", "99"]);
  history.add({ groupId: "g", kind: "deleted", reason: "" });
  assert.deepEqual(history.of("g"), []);
});

Deno.test("every existing group keeps its events, and those of absent groups are limited", () => {
  const idsOf = (prefix: string) => Array.from({ length: 3_000 }, (_, index) => `${prefix}${index}`);
  const existing = new Set(idsOf("g"));
  let checks = 0;
  const history = newHistory({
    hasGroup(groupId) {
      checks++;
      return existing.has(groupId);
    },
  });
  const add = (ids: string[]) =>
    ids.forEach((groupId) => history.add({ groupId, kind: "join-refused", reason: "" }));
  const keptOf = (ids: string[]) => ids.filter((id) => history.of(id).length > 0);
  const first = ["g", "a"].flatMap(idsOf);
  add(first);
  assert.deepEqual(keptOf(idsOf("g")), idsOf("g"));
  assert(checks <= 2 * first.length, `${checks} checks`);

  existing.clear();
  const later = ["b", "c"].flatMap(idsOf);
  add(later);
  assert.deepEqual(keptOf([...first, ...later]), later.slice(-1_000));
});

Deno.test("the events of a departure say if the member's fetches are unknown or incomplete", () => {
  const lastReason = (received: "unknown" | { lastFetch: []; isCut: boolean }) => {
    const history = newHistory({ readers: { receivedBy: () => received } });
    const member = { memberId: "m", clientId: "c", clientHost: "/h" };
    history.add({
      groupId: "g",
      kind: "left",
      reason: "closed",
      member,
      uncommitted: { topics: ["t"], sinceMs: 0 },
    });
    return history.of("g").at(-1)!.reason;
  };
  assert.match(lastReason("unknown"), /^closed \(not checked for uncommitted records/);
  assert.match(lastReason({ lastFetch: [], isCut: true }), /only a part of its last fetch is known$/);
});
