/** @jsxImportSource preact */
/** Labelled fields of forms, bound to signals. */

import type { Signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { visible } from "../../../../../common/core/text/visible.ts";
import { Note, WithCode } from "./basics.tsx";

interface FieldProps {
  readonly label: string;
  readonly value: Pick<Signal<string>, "value">;
  readonly hint?: string | undefined;
  /** The error of the entry, which is shown at the field. */
  readonly fault?: string | undefined;
  readonly class?: string | undefined;
}

function Hint({ id, text }: { id: string; text: string }) {
  return (
    <span class="hint" id={`${id}-hint`}>
      <WithCode text={text} />
    </span>
  );
}

/** A control with its label above and the hint below it. */
function Field(
  { id, label, hint, fault, class: look = "", children }: Omit<FieldProps, "value"> & {
    id: string;
    children: ComponentChildren;
  },
) {
  return (
    <div class={`field ${look}`}>
      <label for={id}>{visible(label)}</label>
      {children}
      {fault && <Note tone="bad">{fault}</Note>}
      {hint && <Hint id={id} text={hint} />}
    </div>
  );
}

export function TextField(
  { label, value, hint, fault, class: look, type = "text", ...input }: FieldProps & {
    type?: "text" | "password" | "number" | "search";
    placeholder?: string;
    min?: number;
    disabled?: boolean;
  },
) {
  const id = useId();
  return (
    <Field id={id} label={label} hint={hint} fault={fault} class={look}>
      <input
        {...input}
        // The cast is needed because Preact has an attribute type for each input type, but no common type.
        type={type as "text"}
        id={id}
        class="input"
        value={value.value}
        autocomplete="off"
        spellcheck={false}
        aria-describedby={hint && `${id}-hint`}
        onInput={(event) => value.value = event.currentTarget.value}
      />
    </Field>
  );
}

export function TextArea({ value, placeholder, ...field }: FieldProps & { placeholder: string }) {
  const id = useId();
  return (
    <Field {...field} id={id}>
      <textarea
        id={id}
        rows={rowsFor(value.value)}
        class="input"
        spellcheck={false}
        value={value.value}
        placeholder={placeholder}
        aria-describedby={field.hint && `${id}-hint`}
        onInput={(event) => value.value = event.currentTarget.value}
      />
    </Field>
  );
}

export function Choice(
  { value, options, ...field }: FieldProps & {
    /** An option without a label shows its value. */
    options: readonly (string | number | readonly [value: string, label: string])[];
  },
) {
  const id = useId();
  return (
    <Field {...field} id={id}>
      <select
        id={id}
        class="input"
        value={value.value}
        onChange={(event) => value.value = event.currentTarget.value}
      >
        {options.map((one) => [one].flat()).map(([one, text = one]) => (
          <option key={one} value={one}>{visible(`${text}`)}</option>
        ))}
      </select>
    </Field>
  );
}

export function Check(
  { label, value, hint }: Pick<FieldProps, "label" | "hint"> & { value: Pick<Signal<boolean>, "value"> },
) {
  const id = useId();
  return (
    <div class="field">
      <label class="check">
        <input
          type="checkbox"
          checked={value.value}
          aria-describedby={hint && `${id}-hint`}
          onChange={(event) => value.value = event.currentTarget.checked}
        />
        {label}
      </label>
      {hint && <Hint id={id} text={hint} />}
    </div>
  );
}

/** About as many characters as a dialog has room for in a line. */
const LINE_LENGTH = 56;
const MAX_ROWS = 20;

/** The height of a text area that fits a text. */
function rowsFor(text: string): number {
  const rows = text.split("\n", MAX_ROWS).reduce(
    (sum, line) => sum + (Math.ceil(line.length / LINE_LENGTH) || 1),
    0,
  );
  return Math.min(rows, MAX_ROWS);
}
