/** @jsxImportSource preact */
/**
 * The screen of one broker, with its configs. Also contains the dialogs that drain a broker and balance the cluster.
 * Both dialogs preview the replica moves first.
 */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { PlannedMove } from "../../../../admin/cluster/moves.ts";
import { sum } from "../../../../core/collections/lists.ts";
import { path, request } from "../api.ts";
import { bytes, plural } from "../format.ts";
import { Note, PageHead } from "../parts/basics.tsx";
import { DialogButton, FormDialog } from "../parts/dialog.tsx";
import { Check } from "../parts/fields.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { session } from "../state/live.ts";
import { ConfigTable } from "./configs.tsx";

const MAX_ROWS = 200;

type Moves = { readonly moves: readonly PlannedMove[] };

/**
 * A dialog for replica moves. The first submit previews the plan, and the second starts it. Changing `options` discards
 * the plan.
 */
function MovesDialog(
  { title, options = "", plan, start, onClose, children }: {
    title: string;
    options?: string;
    plan: () => Promise<Moves>;
    start: (moves: Moves["moves"]) => Promise<void>;
    onClose: () => void;
    children: ComponentChildren;
  },
) {
  const planned = useSignal<Moves & { readonly options: string } | null>(null);
  const hasStarted = useSignal(false);
  const moves = planned.value?.options === options ? planned.value.moves : null;
  const isReadOnly = session.value.remote?.isReadOnly === true;
  const submit = async () => {
    if (moves === null) planned.value = { ...await plan(), options };
    else {
      await start(moves);
      hasStarted.value = true;
    }
    return "stay" as const;
  };
  return (
    <FormDialog
      title={title}
      action={moves === null ? "Preview" : "Start"}
      wide
      ready={!hasStarted.value && moves?.length !== 0 && !(isReadOnly && moves !== null)}
      closing={hasStarted.value ? "Close" : "Cancel"}
      onSubmit={submit}
      onClose={onClose}
    >
      {children}
      {moves !== null && (
        <p role="status">
          {plural(moves.length, "partition")} to change, with{" "}
          {bytes(sum(moves.map(({ sizeBytes }) => sizeBytes ?? 0)))}.
          {moves.length > MAX_ROWS && ` The first ${MAX_ROWS}:`}
        </p>
      )}
      {moves !== null && moves.length > 0 && (
        <ColumnTable
          label="Moves"
          rows={moves.slice(0, MAX_ROWS)}
          keyOf={({ topic, partition }) => `${topic}/${partition}`}
          columns={[
            { head: "Partition", cell: ({ topic, partition }) => `${topic}-${partition}` },
            { head: "From", cell: ({ from }) => from.join(", ") },
            { head: "To", cell: ({ to }) => to.join(", ") },
            { head: "Size", class: "number", cell: ({ sizeBytes }) => bytes(sizeBytes) },
          ]}
        />
      )}
      {hasStarted.value && (
        <Note tone="good">The moves have begun. The Brokers page shows where the replicas are.</Note>
      )}
    </FormDialog>
  );
}

export function BalanceButton() {
  const start = async (planned: Moves["moves"]) => {
    const moves = planned.map(({ topic, partition, to }) => ({ topic, partition, to }));
    const answer = await request<{ moves: { problem?: { detail: string } }[] }>("POST", "/admin/rebalance", {
      moves,
    });
    const refused = answer.moves.filter(({ problem }) => problem !== undefined);
    if (refused.length > 0) {
      throw new Error(`${plural(refused.length, "move")} refused: ${refused[0]!.problem!.detail}`);
    }
  };
  return (
    <DialogButton label="Balance" hasPreview>
      {(close) => (
        <MovesDialog
          title="Balance the brokers"
          plan={() => request("GET", "/admin/assignment-plan?maxMoves=5000")}
          start={start}
          onClose={close}
        >
          <p>Moves replicas and preferred leaders to spread them evenly across the brokers.</p>
        </MovesDialog>
      )}
    </DialogButton>
  );
}

function DrainDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const fewerReplicas = useSignal(false);
  const drain = (dryRun: boolean) =>
    request<Moves>("POST", path("brokers", id, "drain"), { dryRun, fewerReplicas: fewerReplicas.value });
  return (
    <MovesDialog
      title={`Drain broker ${id}`}
      options={String(fewerReplicas.value)}
      plan={() => drain(true)}
      start={async () => void await drain(false)}
      onClose={onClose}
    >
      <p>
        Moves all replicas to other brokers. This broker gets no new replicas until you reset its config{" "}
        <code>cordoned.log.dirs</code>.
      </p>
      <Check label="Drop a replica when no other broker can take it" value={fewerReplicas} />
    </MovesDialog>
  );
}

export function Broker({ id }: { id: string }) {
  return (
    <>
      <PageHead title={`Broker ${id}`} crumb={{ label: "Brokers", href: "#/brokers" }}>
        <DialogButton label="Drain" hasPreview>
          {(close) => <DrainDialog id={id} onClose={close} />}
        </DialogButton>
      </PageHead>
      <ConfigTable
        owner={{ address: path("brokers", id, "configs"), source: "broker", words: "this broker" }}
      />
    </>
  );
}
