/** @jsxImportSource preact */
/** A map of partitions and brokers: a row for each topic, a column for each broker, and an icon for each replica. */

import { plural } from "../format.ts";
import { Empty, Panel, topicLink } from "../parts/basics.tsx";
import { Check } from "../parts/fields.tsx";
import { Gate, roleOf, roles } from "../parts/gate.tsx";
import { List } from "../parts/table.tsx";
import { useAddressFlag } from "../state/route.ts";
import { brokerViews, isUnknown, topicShapes, type TopicView } from "../state/view.ts";

function ReplicaIcons({ topic, broker }: { topic: TopicView; broker: number }) {
  const partitions = topic.partitions.filter(({ replicas }) => replicas.includes(broker));
  const byRole = Map.groupBy(partitions, (partition) => roleOf(partition, broker));
  const summary = [...byRole].map(([role, { length }]) => `${length} ${roles[role]}`).join(", ");
  return (
    <span class="gates" role="img" aria-label={summary === "" ? "none" : summary}>
      {partitions.map((partition) => (
        <Gate key={partition.index} partition={partition} broker={broker}>{partition.index}</Gate>
      ))}
    </span>
  );
}

export function PartitionMap() {
  const internal = useAddressFlag("internal");
  const troubled = useAddressFlag("trouble");
  const brokers = brokerViews.value;
  const topics = topicShapes.value.filter(({ isInternal, partitions }) =>
    (internal.value || !isInternal) && (!troubled.value || partitions.some(({ health }) => health !== "well"))
  );
  return (
    <Panel
      title="Partitions on brokers"
      flush
      aside={
        <span class="row">
          <Check label="Internal" value={internal} />
          <Check label="Only problems" value={troubled} />
        </span>
      }
    >
      <div class="legend map-legend">
        <span>
          <span class="gate leader">0</span> leads
        </span>
        <span>
          <span class="gate in-sync">0</span> in-sync follower
        </span>
        <span>
          <span class="gate behind">0</span> lagging or offline
        </span>
        <span>
          <span class="gate offline">0</span> no leader
        </span>
      </div>
      {topics.length === 0
        ? (
          <Empty
            title={isUnknown.value
              ? "The partitions are unknown"
              : troubled.value
              ? "All partitions are healthy"
              : "No topics yet"}
          >
            {!internal.value && <p class="quiet">Internal topics are shown when "Internal" is ticked.</p>}
          </Empty>
        )
        : (
          <List
            label="Partitions on brokers"
            class="map"
            rows={topics}
            keyOf="name"
            columns={[
              { head: "Topic", cell: ({ name }) => topicLink(name) },
              ...brokers.map(({ id, isFenced }) => ({
                head: `Broker ${id}${isFenced ? " (fenced)" : ""}`,
                value: ({ partitions }: TopicView) =>
                  partitions.filter(({ replicas }) => replicas.includes(id)).length,
                cell: (topic: TopicView) => <ReplicaIcons topic={topic} broker={id} />,
              })),
              { head: "No leader", cell: (topic) => LeaderlessPartitions({ topic }) },
            ]}
          />
        )}
    </Panel>
  );
}

function LeaderlessPartitions({ topic }: { topic: TopicView }) {
  const leaderless = topic.partitions.filter(({ leader }) => leader < 0);
  if (leaderless.length === 0) return <span class="quiet">none</span>;
  return (
    <span class="gates" role="img" aria-label={`${plural(leaderless.length, "partition")} without leader`}>
      {leaderless.map(({ index }) => <span key={index} class="gate offline">{index}</span>)}
    </span>
  );
}
