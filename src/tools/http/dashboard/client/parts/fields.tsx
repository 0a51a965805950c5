/** @jsxImportSource preact */
/** Labelled fields of forms, bound to signals. */

import type { Signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { visible } from "../../../../../common/core/text/visible.ts";
import { zone } from "../format.ts";

interface FieldProps {
  readonly label: string;
  readonly value: Pick<Signal<string>, "value">;
  readonly hint?: string | undefined;
  readonly class?: string | undefined;
}

/** A control with its label above and the hint below it. */
function Field(
  { id, label, hint, class: look = "", children }: Omit<FieldProps, "value"> & {
    id: string;
    children: ComponentChildren;
  },
) {
  return (
    <div class={`field ${look}`}>
      <label for={id}>{visible(label)}</label>
      {children}
      {hint && <span class="hint" id={`${id}-hint`}>{hint}</span>}
    </div>
  );
}

export function TextField(
  { label, value, hint, class: look, type = "text", ...input }: FieldProps & {
    type?: "text" | "password" | "number" | "search" | "datetime-local";
    placeholder?: string;
    required?: boolean;
    min?: number;
    disabled?: boolean;
  },
) {
  const id = useId();
  return (
    <Field id={id} label={label} hint={hint} class={look}>
      <input
        {...input}
        // The cast is needed because Preact has an attribute type for each input type, but no common type.
        type={type as "text"}
        id={id}
        class="input"
        value={value.value}
        step={1}
        autocomplete="off"
        spellcheck={false}
        aria-describedby={hint && `${id}-hint`}
        onInput={(event) => value.value = event.currentTarget.value}
      />
    </Field>
  );
}

/** A date and time in the user's time zone, which the field names. */
export function TimeField(props: FieldProps) {
  const at = new Date(props.value.value);
  return (
    <TextField
      {...props}
      type="datetime-local"
      hint={`UTC${zone(Number.isNaN(at.getTime()) ? new Date() : at)}`}
    />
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
    options: readonly (readonly [value: string, label: string])[];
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
        {options.map(([one, text]) => <option key={one} value={one}>{visible(text)}</option>)}
      </select>
    </Field>
  );
}

export function Check({ label, value }: { label: string; value: Signal<boolean> }) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={value.value}
        onChange={(event) => value.value = event.currentTarget.checked}
      />
      {label}
    </label>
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
