/** @jsxImportSource preact */
/** The form for sending records one at a time. */

import { type Signal, useSignal } from "@preact/signals";
import { messageOf } from "../../../../../../common/core/errors.ts";
import { parseGiven } from "../../../../../../common/core/text/exact_json.ts";
import { KEY_PLACEMENTS } from "../../../../../../common/core/text/key_placements.ts";
import { visible } from "../../../../../../common/core/text/visible.ts";
import { path, write } from "../../api.ts";
import { FormDialog } from "../../parts/dialog.tsx";
import { Button, Note } from "../../parts/basics.tsx";
import { Check, Choice, TextArea, TextField } from "../../parts/fields.tsx";
import { withLineEnds } from "../../records/line_ends.ts";
import type { Header } from "../../records/stored_record.ts";
import { hasRegistry } from "../../state/session.ts";
import { useResponse } from "../../state/response.ts";
import type { TopicView } from "../../state/view.ts";

interface Stored {
  readonly partition: number;
  readonly offset: number | null;
  /** The topic's partitioner, if the server has used it and it is neither Java's nor the user's choice. */
  readonly partitioner?: keyof typeof KEY_PLACEMENTS;
  readonly warning?: string;
}

/** The name or value of a header. It is a text area, because a browser removes the line ends of an input. */
function HeaderText(
  { label, placeholder, text, onEdit }: {
    label: string;
    placeholder: string;
    text: string;
    onEdit: (text: string) => void;
  },
) {
  const lines = text.split(/\r\n?|\n/);
  return (
    <textarea
      class="input"
      rows={Math.min(lines.length, 6)}
      spellcheck={false}
      aria-label={label}
      placeholder={placeholder}
      value={lines.join("\n")}
      onInput={(event) => onEdit(withLineEnds(event.currentTarget.value, text))}
    />
  );
}

/** The editor for a record's headers: any number of names and values. A name may occur several times. */
export function HeaderFields({ headers }: { headers: Signal<readonly Header[]> }) {
  const change = (at: number, part: "key" | "value", text: string) =>
    headers.value = headers.value.map((one, index) => {
      const field = part === "value" && one.valueBase64 !== undefined ? "valueBase64" : part;
      return index === at ? { ...one, [field]: text } : one;
    });
  return (
    <fieldset class="field">
      <legend class="label">Headers</legend>
      {headers.value.map(({ key, value, valueBase64 }, index) => (
        <div key={index} class="header-row">
          {(["key", "value"] as const).map((part) => (
            <HeaderText
              key={part}
              label={`${part === "key" ? "Name" : "Value"} of header ${index + 1}`}
              placeholder={part === "key" ? "name" : "value"}
              text={part === "key" ? key : value ?? valueBase64 ?? ""}
              onEdit={(text) => change(index, part, text)}
            />
          ))}
          <Button
            isCompact
            aria-label={`Remove header ${index + 1}`}
            onClick={() => headers.value = headers.value.filter((_, other) => other !== index)}
          >
            ✕
          </Button>
          {valueBase64 !== undefined && <span class="hint">Base64</span>}
        </div>
      ))}
      <div>
        <Button isCompact onClick={() => headers.value = [...headers.value, { key: "", value: "" }]}>
          Add a header
        </Button>
      </div>
    </fieldset>
  );
}

/** Parses a value that will be encoded with a schema. Throws if the text is not JSON. */
export function jsonOf(text: string): unknown {
  try {
    return parseGiven(text);
  } catch (error) {
    throw new Error(`The value is not JSON: ${messageOf(error)}`);
  }
}

export function ProduceDialog(
  { topic, onSent }: { topic: TopicView; onSent: () => void },
) {
  const subject = `${topic.name}-value`;
  // Looks up whether the topic has a value schema. If the lookup fails, values are sent exactly as the user typed them.
  const { response: subjects } = useResponse<readonly string[]>(
    hasRegistry.value ? `/subjects?${new URLSearchParams({ subjectPrefix: subject })}` : null,
    { everyMs: Infinity },
  );
  const hasSchema = subjects?.includes(subject) === true;
  const usesSchema = useSignal(true);
  const isTombstone = useSignal(false);
  const key = useSignal("");
  const value = useSignal("");
  const partition = useSignal("");
  const partitioner = useSignal("");
  const headers = useSignal<readonly Header[]>([]);
  const stored = useSignal<Stored | null>(null);
  const allowsEmpty = useSignal(false);
  const isEmpty = !isTombstone.value && value.value === "";
  const send = async () => {
    stored.value = null;
    const query = new URLSearchParams({
      topicId: topic.topicId,
      ...partitioner.value && partition.value === "" && { partitioner: partitioner.value },
    });
    stored.value = await write<Stored>("POST", `${path("topics", topic.name)}/produce?${query}`, {
      ...(key.value === "" ? {} : { key: key.value }),
      ...(isTombstone.value
        ? { value: null }
        : hasSchema && usesSchema.value
        ? { value: jsonOf(value.value), valueSchema: { subject } }
        : { value: value.value }),
      headers: headers.value.filter((one) => one.key !== "" || one.value !== ""),
      ...(partition.value === "" ? {} : { partition: Number(partition.value) }),
    });
    value.value = "";
    isTombstone.value = allowsEmpty.value = false;
    onSent();
    return "stay" as const;
  };
  return (
    <FormDialog
      title={`Send a record to ${topic.name}`}
      action="Send"
      sendsRecords
      ready={!isEmpty || allowsEmpty.value}
      onSubmit={send}
    >
      <TextField label="Key" value={key} hint="Decides the partition; optional" />
      {!isTombstone.value && (
        <TextArea
          label="Value"
          value={value}
          placeholder='{"id": 7, "state": "paid"}'
        />
      )}
      {hasSchema && !isTombstone.value && (
        <Check label={`Write the value with the schema ${subject}`} value={usesSchema} />
      )}
      {isEmpty && <Check label="Send an empty string" value={allowsEmpty} />}
      <Check label="Send as a tombstone" value={isTombstone} />
      <HeaderFields headers={headers} />
      <Choice
        label="Partition"
        value={partition}
        options={[["", "by the key"], ...topic.partitions.keys()]}
      />
      {partition.value === "" && topic.partitions.length > 1 && (
        <Choice
          label="Partitioner"
          value={partitioner}
          options={[
            ["", "the topic's, or else Java's"],
            ...(["java", "librdkafka", "sarama"] as const).map((one) => [one, KEY_PLACEMENTS[one]] as const),
          ]}
        />
      )}
      {stored.value !== null && (
        <Note tone="good">
          Stored in partition {stored.value.partition} at offset {stored.value.offset ?? "?"}.
          {stored.value.partitioner &&
            ` The key was partitioned by ${KEY_PLACEMENTS[stored.value.partitioner]}.`}
        </Note>
      )}
      {stored.value?.warning && <Note tone="warn">Warning: {visible(stored.value.warning)}.</Note>}
    </FormDialog>
  );
}
