/** @jsxImportSource preact */
/**
 * Shows long-running open transactions, and the read_committed reads that they block. Shows nothing if there are none.
 */

import type { BlockedPartition } from "../../../../admin/open_transactions.ts";
import type { TransactionSnapshot } from "../../snapshot.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { count, duration, plural } from "../format.ts";
import { Chip } from "../parts/basics.tsx";
import { ListPanel } from "../parts/table.tsx";
import { pulse, transactions } from "../state/live.ts";
import { hrefOf } from "../state/route.ts";

const SHOWN_PLACES = 5;

function Holds({ holds }: { holds: readonly BlockedPartition[] }) {
  if (holds.length === 0) return <span class="quiet">none</span>;
  return (
    <>
      {holds.slice(0, SHOWN_PLACES).map(({ topic, partition, offset, waiting }) => (
        <div key={`${topic}/${partition}`}>
          <a href={hrefOf(["topics", topic])}>{topic}-{partition}</a> at offset {count(offset)},{" "}
          {plural(waiting, "record")} before the end
        </div>
      ))}
      {holds.length > SHOWN_PLACES && <div>and {plural(holds.length - SHOWN_PLACES, "partition")} more</div>}
    </>
  );
}

function Name(
  { transaction: { transactionalId, producerId, isUnknown } }: { transaction: TransactionSnapshot },
) {
  if (transactionalId !== null) return <>{visible(transactionalId)}</>;
  return (
    <>
      producer {producerId} {isUnknown
        ? <Chip tone="warn">unknown: a coordinator is offline</Chip>
        : <Chip tone="bad">without a coordinator</Chip>}
    </>
  );
}

/** Shows the open transactions of `topic`, or of all topics. */
export function OpenTransactions({ topic }: { topic?: string }) {
  const nowMs = pulse.value?.atMs ?? 0;
  const open = transactions.value.flatMap((one) => {
    const holds = one.holds.filter((held) => topic === undefined || held.topic === topic);
    return topic !== undefined && holds.length === 0 ? [] : [{ ...one, holds }];
  });
  return (
    <ListPanel
      label="Open transactions"
      aside={plural(open.length, "transaction")}
      rows={open}
      keyOf="producerId"
      columns={[
        { head: "Transaction", cell: (transaction) => Name({ transaction }) },
        { head: "Open for", number: ({ startMs }) => Math.max(0, nowMs - startMs), format: duration },
        {
          head: "Aborted after",
          class: "number",
          value: "timeoutMs",
          cell: ({ timeoutMs, isUnknown }) =>
            isUnknown ? "unknown" : timeoutMs < 0 ? "never" : duration(timeoutMs),
        },
        { head: "Partitions where read_committed waits", cell: Holds },
      ]}
    />
  );
}
