/** @jsxImportSource preact */
/** Shows the consumers and producers of a topic. Also contains the dialogs that trim and clone the topic. */

import { useSignal } from "@preact/signals";
import type { OutputOf } from "../../../../admin/operation.ts";
import type { listProducers } from "../../../../admin/topics/describe.ts";
import { plainNumber, printExact } from "../../../../../common/core/text/exact_json.ts";
import { totalLag } from "../../../../../common/core/lag.ts";
import { path } from "../api.ts";
import { lagText, rate, timestamp } from "../format.ts";
import { Empty, GroupLink, Loaded, Panel } from "../parts/basics.tsx";
import { ChangeDialog } from "../parts/dialog.tsx";
import { Choice, TextField, TimeField } from "../parts/fields.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { GroupState } from "../screens/groups/groups.tsx";
import { useResponse } from "../state/response.ts";
import { latestRate } from "../state/live.ts";
import { goTo, hrefOf } from "../state/route.ts";
import { groupViews } from "../state/view.ts";

function Readers({ topic }: { topic: string }) {
  const rows = groupViews.value.flatMap(
    ({ groupId, state, members, committed, lags, lacksOffsets = false }) => {
      const own = lags.filter((_, index) => committed[index]!.topic === topic);
      const reading = members.filter(({ assigned }) => assigned.some((one) => one.topic === topic)).length;
      return own.length + reading === 0
        ? []
        : [{ groupId, state, reading, ...totalLag({ lags: own, lacksOffsets }) }];
    },
  );
  if (rows.length === 0) return <Empty title="No group reads this topic" />;
  return (
    <ColumnTable
      label="Consumer groups"
      rows={rows}
      keyOf={({ groupId }) => groupId}
      columns={[
        {
          head: "Group",
          cell: ({ groupId }) => <GroupLink id={groupId} />,
        },
        { head: "Lag", class: "number", cell: (group) => lagText(group) },
        { head: "State", cell: GroupState },
        { head: "Members", class: "number", cell: ({ reading }) => reading },
        {
          head: "Consumes",
          class: "number",
          cell: ({ groupId }) => rate(latestRate(`out:${topic}>${groupId}`)),
        },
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
  if (rows.length === 0) return <Empty title="No known producer has written to this topic" />;
  return (
    <ColumnTable
      label="Producers"
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        { head: "Producer id", cell: ({ id }) => id },
        { head: "Last record", cell: ({ lastMs }) => timestamp(lastMs) },
        { head: "Partitions", class: "wrap", cell: ({ partitions }) => partitions },
        { head: "Transaction", cell: ({ isOpen }) => isOpen ? "open" : "" },
      ]}
    />
  );
}

export function TopicClients({ topic }: { topic: string }) {
  const producers = useResponse<OutputOf<typeof listProducers>>(path("topics", topic, "producers"), {
    everyMs: 5_000,
  });
  return (
    <div class="stack">
      <Panel
        title="Consumer groups"
        flush
        aside={
          <a href={hrefOf(["access", "check"], { resource: `topic:${topic}` })}>who may use this topic</a>
        }
      >
        <Readers topic={topic} />
      </Panel>
      <Loaded of={producers}>
        {(response) => (
          <Panel
            title="Producers"
            flush
            aside="brokers track only idempotent and transactional producers"
          >
            <Writers {...response} />
          </Panel>
        )}
      </Loaded>
    </div>
  );
}

const limits = [["latest", "all records"], ["time", "records before a time"], [
  "offset",
  "records before an offset",
], ["tail", "all but the last records"]] as const;

export function TrimDialog(
  { topic, partitions, onClose }: { topic: string; partitions: number; onClose: () => void },
) {
  const kind = useSignal("latest");
  const entered = { time: useSignal(""), offset: useSignal(""), tail: useSignal("") };
  const limit = entered[kind.value as keyof typeof entered];
  const partition = useSignal("");
  const positions: Readonly<Record<string, () => string>> = {
    latest: () => "latest",
    time: () => `@${new Date(limit.value).getTime()}`,
    offset: () => limit.value,
    tail: () => `-${limit.value}`,
  };
  const only = partition.value === "" ? {} : { partitions: [Number(partition.value)] };
  const body = { before: positions[kind.value]!(), ...only };
  const change = { method: "POST", address: path("topics", topic, "trim"), body } as const;
  const numbers = Array.from({ length: partitions }, (_, index) => [String(index), String(index)] as const);
  return (
    <ChangeDialog
      title="Trim this topic"
      action="Delete records"
      danger
      confirms={topic}
      change={kind.value === "latest" || limit.value !== "" ? change : null}
      onClose={onClose}
    >
      <p>The records are deleted permanently. The topic is kept, and offsets do not change.</p>
      <Choice label="Delete" value={kind} options={limits} />
      {kind.value === "time" && <TimeField label="Time" value={limit} />}
      {(kind.value === "offset" || kind.value === "tail") && (
        <TextField
          label={kind.value === "offset" ? "First offset to keep" : "Records to keep in each partition"}
          type="number"
          min={0}
          value={limit}
        />
      )}
      <Choice label="Partition" value={partition} options={[["", "all"], ...numbers]} />
    </ChangeDialog>
  );
}

export function CloneDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const to = useSignal(`${topic}-copy`);
  const address = path("topics", topic, "clone");
  return (
    <ChangeDialog
      title="Clone this topic"
      action="Create"
      change={to.value === "" ? null : { method: "POST", address, body: { to: to.value } }}
      onDone={() => goTo(["topics", to.value])}
      onClose={onClose}
    >
      <p>
        The new topic gets the same partitions, replicas and configs. To copy records, use "Send all matches
        again" under Records.
      </p>
      <TextField label="Name" value={to} />
    </ChangeDialog>
  );
}
