/** @jsxImportSource preact */
/**
 * Dialogs that reset or delete the offsets of a group, delete a group, or send a share group's dead-letter records back
 * to their original topics.
 */

import { useSignal } from "@preact/signals";
import { path } from "../../api.ts";
import { ChangeDialog, DeleteDialog } from "../../parts/dialog.tsx";
import { Choice, TextField, TimeField } from "../../parts/fields.tsx";
import type { GroupView } from "../../state/view.ts";

const ALL = "";

const targets = [
  ["earliest", "the oldest record"],
  ["latest", "the end"],
  ["offset", "an offset"],
  ["time", "a time"],
  ["shift", "a shift by a number"],
] as const;

/** The fields that choose one topic of a group, and one of its partitions. */
function useTopicPartitionFields(
  { topics, committed }: GroupView,
  { offersAll }: { readonly offersAll: boolean },
) {
  const topic = useSignal(offersAll ? ALL : topics[0] ?? "");
  const partition = useSignal(ALL);
  // With one topic, its partitions can be chosen at once.
  const named = topic.value === ALL && topics.length === 1 ? topics[0]! : topic.value;
  const numbers = committed.filter((one) => one.topic === named).map((one) => String(one.partition))
    .sort((a, b) => Number(a) - Number(b));
  const partitions = numbers.includes(partition.value) ? [Number(partition.value)] : undefined;
  const options = (
    all: string | null,
    names: readonly string[],
  ) => [...all === null ? [] : [[ALL, all] as const], ...names.map((one) => [one, one] as const)];
  const fields = (
    <>
      <Choice
        label="Topic"
        value={topic}
        class="grow"
        options={options(offersAll ? "all topics with offsets" : null, topics)}
      />
      {named !== ALL && (
        <Choice label="Partition" value={partition} class="narrow" options={options("all", numbers)} />
      )}
    </>
  );
  return { topic: named, partitions, fields };
}

export function ResetGroup({ group, onClose }: { group: GroupView; onClose: () => void }) {
  const { groupId } = group;
  const to = useSignal("earliest");
  const offset = useSignal("0");
  const time = useSignal("");
  const shift = useSignal("");
  const { topic, partitions, fields } = useTopicPartitionFields(group, { offersAll: true });
  const entered: Readonly<Record<string, object | false>> = {
    offset: offset.value !== "" && { to: offset.value },
    time: time.value !== "" && { to: `@${new Date(time.value).getTime()}` },
    shift: shift.value !== "" && { shift: Number(shift.value) },
  };
  const target = entered[to.value] ?? { to: to.value };
  const body = { ...target, ...topic !== ALL && { topics: [{ topic, partitions }] } };
  return (
    <ChangeDialog
      title={`Reset the offsets of ${groupId}`}
      action="Reset"
      danger
      confirms={groupId}
      change={target === false
        ? null
        : { method: "POST", address: path("consumer-groups", groupId, "reset"), body }}
      onClose={onClose}
    >
      <p>
        The next member starts at the offset that you choose. It skips earlier records and reads all later
        records, even if the group has read them before.
      </p>
      <div class="row">
        <Choice label="To" value={to} class="grow" options={targets} />
        {to.value === "offset" && (
          <TextField label="Offset" type="number" min={0} value={offset} class="grow" />
        )}
        {to.value === "time" && <TimeField label="Time" value={time} class="grow" />}
        {to.value === "shift" && (
          <TextField
            label="Shift by"
            type="number"
            value={shift}
            hint="A negative number goes back"
            class="grow"
          />
        )}
        {fields}
      </div>
    </ChangeDialog>
  );
}

export function DeleteOffsets({ group, onClose }: { group: GroupView; onClose: () => void }) {
  const { topic, partitions, fields } = useTopicPartitionFields(group, { offersAll: false });
  const address = path("consumer-groups", group.groupId, "topics", topic) +
    (partitions ? `?partitions=${partitions}` : "");
  return (
    <ChangeDialog
      title={`Remove offsets of ${group.groupId}`}
      action="Remove offsets"
      danger
      confirms={group.groupId}
      change={topic === "" ? null : { method: "DELETE", address }}
      onClose={onClose}
    >
      <p>
        Deletes the committed offsets of a topic that no member consumes. The group keeps its other offsets.
      </p>
      <div class="row">{fields}</div>
    </ChangeDialog>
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

export function RedriveGroup({ group: { groupId }, onClose }: { group: GroupView; onClose: () => void }) {
  return (
    <ChangeDialog
      title={`Redrive the dead letters of ${groupId}`}
      action="Redrive"
      showsPlan
      change={{ method: "POST", address: path("consumer-groups", groupId, "redrive"), body: {} }}
      onClose={onClose}
    >
      <p>
        Each dead letter is appended to its original topic as a new record. All consumers of that topic see
        it.
      </p>
    </ChangeDialog>
  );
}
