/** @jsxImportSource preact */
/** The partitions of one topic with their replicas and offsets. */

import { bytes, rate } from "../../format.ts";
import { Note } from "../../parts/basics.tsx";
import { Gate, roleOf, roles } from "../../parts/gate.tsx";
import { type Column, ListPanel } from "../../parts/table.tsx";
import { latestRate } from "../../state/live.ts";
import { hrefOf } from "../../state/route.ts";
import type { PartitionView, TopicView } from "../../state/view.ts";

export function Replicas({ partition }: { partition: PartitionView }) {
  return (
    <span class="gates">
      {partition.replicas.map((id) => (
        <Gate key={id} partition={partition} broker={id}>
          {id}
          <span class="hidden">{roles[roleOf(partition, id)]}</span>
        </Gate>
      ))}
    </span>
  );
}

/** Shows one error note for each distinct tiered storage failure of a topic. */
export function RemoteFailures({ topic: { partitions } }: { topic: TopicView }) {
  const failures = new Set(partitions.map(({ remote }) => remote?.failure ?? "").filter((one) => one !== ""));
  return (
    <>
      {[...failures].map((failure) => (
        <Note key={failure} tone="bad">
          Tiered storage is failing; segments that are not copied yet stay on the local disk: {failure}
        </Note>
      ))}
    </>
  );
}

const columns: readonly Column<PartitionView>[] = [
  {
    head: "Partition",
    cell: ({ topic, index }) => (
      <a href={hrefOf(["topics", topic, "records"], { partition: String(index) })}>{index}</a>
    ),
  },
  { head: "Leader", cell: ({ leader }) => leader < 0 ? "none" : `Broker ${leader}` },
  { head: "Replicas", cell: (partition) => Replicas({ partition }) },
  { head: "Epoch", number: "leaderEpoch" },
  { head: "First offset", number: "start" },
  { head: "High watermark", number: "end" },
  { head: "In", number: ({ topic, index }) => latestRate(`in:${topic}/${index}`), format: rate },
];
const sizeOf = ({ sizeBytes }: PartitionView) => sizeBytes;
const tieredColumns: readonly Column<PartitionView>[] = [
  { head: "On disk", number: sizeOf, format: bytes },
  { head: "In tiered storage", number: ({ remote }) => remote?.sizeBytes, format: bytes },
  { head: "Upload pending", number: ({ remote }) => remote?.copyLagBytes, format: bytes },
];

export function PartitionTable({ topic: { name, partitions } }: { topic: TopicView }) {
  const isTiered = partitions.some(({ remote }) => remote !== null);
  const sizes = isTiered ? tieredColumns : [{ head: "Size", number: sizeOf, format: bytes }];
  return (
    <ListPanel
      title="Partitions"
      label={`Partitions of ${name}`}
      rows={partitions}
      keyOf="index"
      columns={[...columns, ...sizes]}
    />
  );
}
