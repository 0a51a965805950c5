/** @jsxImportSource preact */
/** Dialogs that reset the offsets of an empty group, delete a group, or send a group's dead letters back. */

import { type Signal, useSignal } from "@preact/signals";
import type { redriveGroup } from "../../../../../admin/groups/redrive.ts";
import type { OutputOf } from "../../../../../admin/operation.ts";
import { messageOf } from "../../../../../core/errors.ts";
import { path, request } from "../../api.ts";
import { count, plural } from "../../format.ts";
import { Note } from "../../parts/basics.tsx";
import { DeleteDialog, FormDialog } from "../../parts/dialog.tsx";
import { Choice, TextField } from "../../parts/fields.tsx";
import { ColumnTable } from "../../parts/table.tsx";
import type { GroupView } from "../../state/view.ts";

const ALL = "";

interface Move {
  readonly topic: string;
  readonly partition: number;
  /** The committed offset before the reset; null if the group had none. */
  readonly before: number | null;
  readonly after: number;
}

/** Shows a table with each partition's committed offset before and after the reset. */
function Moves({ moves }: { moves: readonly Move[] }) {
  if (moves.length === 0) return <Note>No offset would change.</Note>;
  return (
    <ColumnTable
      label="Changes"
      rows={moves}
      keyOf={({ topic, partition }) => `${topic}/${partition}`}
      columns={[
        { head: "Partition", cell: ({ topic, partition }) => `${topic}-${partition}` },
        { head: "Now", class: "number", cell: ({ before }) => count(before) },
        { head: "Then", class: "number", cell: ({ after }) => count(after) },
        { head: "Means", cell: meaningOf },
      ]}
    />
  );
}

function meaningOf({ before, after }: Move): string {
  if (before === null) return "first committed offset";
  if (after === before) return "no change";
  return after < before ? `${count(before - after)} read again` : `${count(after - before)} skipped`;
}

/** The target of the reset, as entered in the form. */
interface Target {
  readonly to: Signal<string>;
  readonly offset: Signal<string>;
  readonly time: Signal<string>;
  readonly topic: Signal<string>;
}

const beginnings = [
  ["earliest", "the oldest record"],
  ["latest", "the end"],
  ["offset", "an offset"],
  ["time", "a time"],
] as const;

function TargetFields({ target: { to, offset, time, topic }, topics }: {
  target: Target;
  topics: readonly string[];
}) {
  const places = [[ALL, `all ${plural(topics.length, "topic")}`], ...topics.map((one) => [one, one])];
  return (
    <>
      <Choice label="To" value={to} class="grow" options={beginnings} />
      {to.value === "offset" && (
        <TextField
          label="Offset"
          type="number"
          min={0}
          value={offset}
          class="grow"
        />
      )}
      {to.value === "time" && <TextField label="Time" type="datetime-local" value={time} class="grow" />}
      <Choice label="Topic" value={topic} class="grow" options={places as [string, string][]} />
    </>
  );
}

function positionOf({ to, offset, time }: Target): string {
  if (to.value === "offset") return offset.value;
  return to.value === "time" ? `@${new Date(time.value).getTime()}` : to.value;
}

/** Resets a group's offsets and returns the changes. With `dryRun`, only returns them. */
async function move(groupId: string, target: Target, dryRun: boolean): Promise<readonly Move[]> {
  const { value: topic } = target.topic;
  const answer = await request<{ moves: readonly Move[] }>(
    "POST",
    `${path("consumer-groups", groupId)}/reset`,
    { to: positionOf(target), dryRun, ...(topic === ALL ? {} : { topics: [{ topic }] }) },
  );
  return answer.moves;
}

export function ResetGroup(
  { group: { groupId, topics }, onClose }: { group: GroupView; onClose: () => void },
) {
  const target: Target = {
    to: useSignal("earliest"),
    offset: useSignal("0"),
    time: useSignal(""),
    topic: useSignal(ALL),
  };
  const typed = useSignal("");
  const moves = useSignal<readonly Move[] | null>(null);
  const problem = useSignal<string | null>(null);
  const isWhole = target.to.value !== "time" || target.time.value !== "";
  const preview = async () => {
    problem.value = moves.value = null;
    try {
      moves.value = await move(groupId, target, true);
    } catch (error) {
      problem.value = messageOf(error);
    }
  };
  return (
    <FormDialog
      title={`Move the positions of ${groupId}`}
      action="Move"
      danger
      wide
      ready={typed.value === groupId && isWhole}
      onSubmit={async () => void await move(groupId, target, false)}
      onClose={onClose}
    >
      <p>
        The next member starts at the position that you choose. It skips earlier records and reads all later
        records, even if the group has read them before.
      </p>
      <div class="row end">
        <TargetFields target={target} topics={topics} />
        <button type="button" class="button" disabled={!isWhole} onClick={() => void preview()}>
          Show what would move
        </button>
      </div>
      {problem.value !== null && <Note tone="bad">{problem.value}</Note>}
      {moves.value !== null && <Moves moves={moves.value} />}
      <TextField label={`Type ${groupId} to confirm`} value={typed} />
    </FormDialog>
  );
}

export function DeleteGroup({ group: { groupId }, onClose }: { group: GroupView; onClose: () => void }) {
  return (
    <DeleteDialog
      title="Delete this group"
      name={groupId}
      address={path("consumer-groups", groupId)}
      list="groups"
      onClose={onClose}
    >
      The committed offsets of the group are deleted. Consumers that join later start as a new group.
    </DeleteDialog>
  );
}

/**
 * The dialog that sends a share group's dead letters back to their topics. The first submit is a dry run that only
 * counts them.
 */
export function RedriveGroup({ group: { groupId }, onClose }: { group: GroupView; onClose: () => void }) {
  type Result = OutputOf<typeof redriveGroup>;
  const last = useSignal<Result & { readonly dryRun: boolean } | null>(null);
  const result = last.value;
  const dryRun = result?.dryRun !== true || result.sent + result.gone === 0;
  const submit = async () => {
    const address = `${path("consumer-groups", groupId)}/redrive`;
    last.value = { ...await request<Result>("POST", address, { dryRun }), dryRun };
    return "stay" as const;
  };
  return (
    <FormDialog
      title={`Redrive the dead letters of ${groupId}`}
      action={dryRun ? "Count" : "Send back"}
      closing="Close"
      onSubmit={submit}
      onClose={onClose}
    >
      <p>
        Each dead letter is appended to its original topic as a new record. All consumers of that topic see
        it.
      </p>
      {result !== null && (
        <Note>
          {plural(result.sent, "letter")} of {result.topic} {result.dryRun ? "to send" : "sent"}.
          {result.gone > 0 && ` Records that no longer exist: ${count(result.gone)}.`}
          {result.left > 0 && ` Left for another redrive: up to ${count(result.left)}.`}
        </Note>
      )}
    </FormDialog>
  );
}
