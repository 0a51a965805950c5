/** @jsxImportSource preact */
/** The form that creates a topic. */

import { useSignal } from "@preact/signals";
import { path } from "../../api.ts";
import { ChangeDialog } from "../../parts/dialog.tsx";
import { TextArea, TextField } from "../../parts/fields.tsx";
import { goTo } from "../../state/route.ts";
import { brokerViews } from "../../state/view.ts";
import { Note } from "../../parts/basics.tsx";

/** Parses one `name=value` per line into an object. Stops at any other non-empty line, and reports it in `problem`. */
function parseConfigs(text: string) {
  const configs: Record<string, string> = {};
  for (const line of text.split("\n").map((one) => one.trim())) {
    if (line === "") continue;
    const equals = line.indexOf("=");
    if (equals < 1) return { parsed: configs, problem: `"${line}" is not a config; expected name=value` };
    configs[line.slice(0, equals).trim()] = line.slice(equals + 1).trim();
  }
  return { parsed: configs, problem: null };
}

export function CreateTopic({ onClose }: { onClose: () => void }) {
  const name = useSignal("");
  const partitions = useSignal("3");
  const live = brokerViews.value.filter(({ isFenced }) => !isFenced).length;
  const replicas = useSignal(String(Math.max(1, Math.min(3, live))));
  const configs = useSignal("");
  const { parsed, problem } = parseConfigs(configs.value);
  const body = {
    partitions: Number(partitions.value),
    replicationFactor: Number(replicas.value),
    configs: parsed,
  };
  const isNameValid = /^[\w.-]{1,249}$/.test(name.value);
  const isComplete = isNameValid && problem === null;
  return (
    <ChangeDialog
      title="Create a topic"
      action="Create"
      change={isComplete ? { method: "POST", address: path("topics", name.value), body } : null}
      onDone={() => goTo(["topics", name.value])}
      onClose={onClose}
    >
      <TextField
        label="Name"
        value={name}
        required
        hint="ASCII letters, digits, dots, underscores, hyphens"
      />
      {name.value !== "" && !isNameValid && (
        <Note tone="bad">
          A topic name has up to 249 ASCII letters, digits, dots, underscores and hyphens.
        </Note>
      )}
      <div class="row top">
        <TextField
          label="Partitions"
          type="number"
          min={1}
          value={partitions}
          class="grow"
          hint="Limits how many consumers of one group can read the topic in parallel"
        />
        <TextField
          label="Replicas"
          type="number"
          min={1}
          value={replicas}
          class="grow"
          hint={live === 1 ? "One broker is online" : `${live} brokers are online`}
        />
      </div>
      <TextArea
        label="Configs"
        value={configs}
        placeholder="retention.ms=86400000"
        hint="One name=value per line; other configs keep their defaults"
      />
      {problem !== null && <Note tone="bad">{problem}</Note>}
    </ChangeDialog>
  );
}
