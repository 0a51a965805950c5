/** @jsxImportSource preact */
/**
 * The screen of one broker, with its configs. Also contains the dialogs that drain a broker and rebalance partitions.
 * Both dialogs preview the reassignments first.
 */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { path } from "../api.ts";
import { plural, totalBytes } from "../format.ts";
import { Note, PageHead } from "../parts/basics.tsx";
import { DialogButton, FormDialog } from "../parts/dialog.tsx";
import { Check } from "../parts/fields.tsx";
import { session } from "../state/live.ts";
import { ConfigTable } from "./configs.tsx";
import { type ChangeRequest, usePlan } from "../parts/plan.tsx";

/** A dialog for partition reassignments. The first submit shows the plan, and the second starts it. */
function ReassignmentDialog(
  { title, change, onClose, children }: {
    title: string;
    change: ChangeRequest;
    onClose: () => void;
    children: ComponentChildren;
  },
) {
  const { plan, preview, run, view } = usePlan(change);
  const hasStarted = useSignal(false);
  const isReadOnly = session.value.remote?.isReadOnly === true;
  const moves = plan?.changes.filter(({ kind }) => kind === "partition");
  const submit = async () => {
    if (plan === null) await preview();
    else hasStarted.value = await run();
    return "stay" as const;
  };
  return (
    <FormDialog
      title={title}
      action={plan === null ? "Preview" : "Start"}
      wide
      ready={!hasStarted.value && plan?.changes.length !== 0 && !(isReadOnly && plan !== null)}
      closing={hasStarted.value ? "Close" : "Cancel"}
      onSubmit={submit}
      onClose={onClose}
    >
      {children}
      {moves !== undefined && (
        <p role="status">
          {plural(moves.length, "partition")} to change, with{" "}
          {totalBytes(moves.map(({ sizeBytes = null }) => sizeBytes))}.
        </p>
      )}
      {!hasStarted.value && view}
      {hasStarted.value && (
        <Note tone="good">
          The reassignments have started. The Brokers page shows their progress.
        </Note>
      )}
    </FormDialog>
  );
}

export function BalanceButton() {
  const change = { method: "POST", address: "/admin/rebalance", body: { maxMoves: 5_000 } } as const;
  return (
    <DialogButton label="Rebalance" hasPreview>
      {(close) => (
        <ReassignmentDialog title="Rebalance partitions" change={change} onClose={close}>
          <p>Moves replicas and preferred leaders to spread them evenly across the brokers.</p>
        </ReassignmentDialog>
      )}
    </DialogButton>
  );
}

function DrainDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const fewerReplicas = useSignal(false);
  const body = { fewerReplicas: fewerReplicas.value };
  const change = { method: "POST", address: path("brokers", id, "drain"), body } as const;
  return (
    <ReassignmentDialog title={`Drain broker ${id}`} change={change} onClose={onClose}>
      <p>
        Moves all replicas to other brokers. This broker gets no new replicas until you reset its config{" "}
        <code>cordoned.log.dirs</code>.
      </p>
      <Check label="Drop a replica when no other broker can take it" value={fewerReplicas} />
    </ReassignmentDialog>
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
