/** @jsxImportSource preact */
/** Shows the consumers and producers of a topic. */

import type { OutputOf } from "../../../../admin/operation.ts";
import type { listProducers } from "../../../../admin/topics/describe.ts";
import { plainNumber, printExact } from "../../../../../common/core/text/exact_json.ts";
import { totalLag } from "../../../../../common/core/lag.ts";
import { path } from "../api.ts";
import { rate, timestamp } from "../format.ts";
import { groupLink, Loaded } from "../parts/basics.tsx";
import { ListPanel } from "../parts/table.tsx";
import { GroupState, LAG_COLUMN } from "../screens/groups/groups.tsx";
import { useResponse } from "../state/response.ts";
import { latestRate } from "../state/live.ts";
import { hrefOf } from "../state/route.ts";
import { groupViews, isClusterHidden, lacksOffsetsIn } from "../state/view.ts";

function Readers({ topic }: { topic: string }) {
  const rows = groupViews.value.flatMap(({ members, committed, ...group }) => {
    const lags = group.lags.filter((_, index) => committed[index]!.topic === topic);
    const reading = members.filter(({ assigned }) => assigned.some((one) => one.topic === topic)).length;
    const { length } = committed.filter((one) => one.topic === topic && one.offset >= 0);
    const lacksOffsets = group.lacksOffsets === true && lacksOffsetsIn(topic, length);
    return lags.length + reading === 0
      ? []
      : { ...group, reading, lacksOffsets, ...totalLag({ lags, lacksOffsets }) };
  });
  return (
    <ListPanel
      label="Consumer groups"
      aside={!isClusterHidden.value && (
        <a href={hrefOf(["access", "check"], { resource: `topic:${topic}` })}>who may use this topic</a>
      )}
      empty="No group reads this topic"
      rows={rows}
      keyOf="groupId"
      columns={[
        { head: "Group", cell: ({ groupId }) => groupLink(groupId) },
        LAG_COLUMN,
        { head: "State", cell: GroupState },
        { head: "Members", number: "reading" },
        { head: "Consumes", number: ({ groupId }) => latestRate(`out:${topic}>${groupId}`), format: rate },
      ]}
    />
  );
}

function Writers({ producers }: OutputOf<typeof listProducers>) {
  const rows = [...Map.groupBy(producers, ({ producerId }) => printExact(producerId))].map(([id, all]) => ({
    id,
    partitions: all.map(({ partition }) => partition).join(", "),
    lastMs: Math.max(...all.map(({ lastTimestamp }) => Number(plainNumber(lastTimestamp)))),
    isOpen: all.some(({ transactionStartOffset }) => transactionStartOffset !== null),
  })).sort((a, b) => b.lastMs - a.lastMs);
  return (
    <ListPanel
      label="Producers"
      aside="brokers track only idempotent and transactional producers"
      empty="No known producer has written to this topic"
      rows={rows}
      keyOf="id"
      columns={[
        { head: "Producer id", cell: "id" },
        { head: "Last record", cell: ({ lastMs }) => timestamp(lastMs) },
        { head: "Partitions", class: "wrap", cell: "partitions" },
        { head: "Transaction", cell: ({ isOpen }) => isOpen ? "open" : "" },
      ]}
    />
  );
}

export function TopicClients({ topic }: { topic: string }) {
  const producers = useResponse<OutputOf<typeof listProducers>>(path("topics", topic, "producers"));
  return (
    <div class="stack">
      <Readers topic={topic} />
      <Loaded of={producers}>{(response) => <Writers {...response} />}</Loaded>
    </div>
  );
}
