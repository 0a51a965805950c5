/** @jsxImportSource preact */
/** The dialog of any admin operation. Its fields come from the operation's declaration, and its summary from the plan. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { millisecondsOf, positionOf } from "../../../../admin/positions.ts";
import { timestamp } from "../format.ts";
import { useResponse } from "../state/response.ts";
import { goTo } from "../state/route.ts";
import { Button, Note, WithCode } from "./basics.tsx";
import { ChangeDialog, type ChangeDialogProps, DialogButton } from "./dialog.tsx";
import { Check, Choice, TextArea, TextField } from "./fields.tsx";
import {
  type Draft,
  type Form,
  formOf,
  hasType,
  type InputSchema,
  isEntered,
  labelOf,
  type OpenApi,
  requestOf,
  takesCommas,
} from "./operation_form.ts";
import { usePlan } from "./plan.tsx";

export interface OperationProps
  extends Omit<ChangeDialogProps, "plan" | "isLoading" | "children" | "onDone"> {
  /** The name of the operation, such as `trimTopic`. */
  readonly operation: string;
  /** The inputs that the page decides. They get no field, also if they are undefined. */
  readonly given?: Readonly<Record<string, unknown>>;
  /** The first entries of fields. */
  readonly initial?: Draft;
  /** The optional fields that are always shown. The others are under "More options". */
  readonly main?: readonly string[];
  /** One of these fields must be filled in. */
  readonly anyOf?: readonly string[];
  /** Called after the change, with the entries of the form. */
  readonly onDone?: (draft: Draft) => void;
  readonly children?: ComponentChildren;
}

/** Repeats the time that an entry is understood as; undefined if it is no time. */
function understoodTime(entry: string): string | undefined {
  const time = positionOf(entry.trim());
  if (time?.at !== "time" && time?.at !== "ago") return undefined;
  return `Understood as ${time.at === "ago" ? "about " : ""}${timestamp(millisecondsOf(time, Date.now()))}.`;
}

function hintOf(
  { description, items, additionalProperties, format, type }: InputSchema,
  entry: unknown,
): string {
  return [
    description ?? items?.description,
    items && (takesCommas(items) ? "Separate them with commas." : "One per line."),
    additionalProperties && "One `name=value` per line.",
    format === "byte-rate" && "It may have a unit, as in `10MiB`.",
    String(type) === "string,integer" && (understoodTime(`${entry}`) ?? "A time without a zone is UTC."),
  ].filter(Boolean).join(" ");
}

interface InputProps {
  readonly name: string;
  readonly schema: InputSchema;
  readonly draft: Draft;
  readonly fault?: string | undefined;
  readonly onEdit: (draft: Draft) => void;
}

function Input(props: InputProps) {
  const { name, schema, draft, fault, onEdit } = props;
  const bound = <T extends Draft[string]>(empty: T) => ({
    get value() {
      return (draft[name] ?? empty) as T;
    },
    set value(entry: T) {
      onEdit({ ...draft, [name]: entry });
    },
  });
  if (hasType(schema.items, "object")) return <Rows {...props} />;
  const field = { label: labelOf(name), hint: hintOf(schema, draft[name]), fault };
  if (hasType(schema, "boolean")) return <Check {...field} value={bound<boolean>(false)} />;
  const text = { ...field, value: bound<string>("") };
  if (schema.enum) return <Choice {...text} options={["", ...schema.enum]} />;
  const placeholder = String(schema.default ?? "");
  if (schema.additionalProperties || hasType(schema.items, "string")) {
    return <TextArea {...text} placeholder={placeholder} class="short" />;
  }
  return (
    <TextField
      {...text}
      placeholder={placeholder}
      type={schema.format === "password" ? "password" : "text"}
    />
  );
}

/** A list of objects, with a row of fields for each. */
function Rows({ name, schema: { description = "", items }, draft, fault, onEdit }: InputProps) {
  const rows = (draft[name] ?? []) as readonly Draft[];
  const set = (edited: readonly Draft[]) => onEdit({ ...draft, [name]: edited });
  return (
    <fieldset class="field">
      <legend class="label">{labelOf(name)}</legend>
      <span class="hint">
        <WithCode text={description} />
      </span>
      {rows.map((row, index) => (
        <div key={index} class="row top">
          {Object.entries(items!.properties!).map(([field, schema]) => (
            <Input
              key={field}
              name={field}
              schema={schema}
              draft={row}
              onEdit={(one) => set(rows.with(index, one))}
            />
          ))}
          <Button
            isCompact
            aria-label={`Remove row ${index + 1} of ${name}`}
            onClick={() => set(rows.toSpliced(index, 1))}
          >
            ✕
          </Button>
        </div>
      ))}
      {fault && <Note tone="bad">{fault}</Note>}
      <div>
        <Button isCompact onClick={() => set([...rows, {}])}>Add to {name}</Button>
      </div>
    </fieldset>
  );
}

export function OperationDialog(
  { operation, given = {}, initial = {}, main = [], anyOf, onDone, children, ...dialog }: OperationProps,
) {
  const { response: openApi, problem } = useResponse<OpenApi>("/openapi.json", {
    everyMs: Infinity,
    isKept: true,
  });
  const form = useMemo<Form | null>(() => openApi && formOf(openApi, operation), [openApi, operation]);
  const draft = useSignal(initial);
  const { change, faults } = form === null
    ? { change: null, faults: {} }
    : requestOf(form, given, draft.value);
  const names = Object.keys(form?.fields ?? {}).filter((name) => !(name in given));
  const plan = usePlan(anyOf?.every((name) => !isEntered(draft.value[name])) ? null : change, names);
  const input = (name: string) => (
    <Input
      key={name}
      name={name}
      schema={form!.fields[name]!}
      draft={draft.value}
      fault={{ ...plan.faults, ...faults }[name]}
      onEdit={(edited) => draft.value = edited}
    />
  );
  const more = names.filter((name) => !main.includes(name) && !form!.required.includes(name));
  // A field with an entry stays in view, because a dialog sends only what it shows.
  const mustStayOpen = more.some((name) => isEntered(draft.value[name]));
  return (
    <ChangeDialog {...dialog} isLoading={form === null} plan={plan} onDone={() => onDone?.(draft.value)}>
      {form === null ? <Note tone={problem ? "bad" : "plain"}>{problem ?? "Loading"}</Note> : (
        <p>
          <WithCode text={`${form.summary}. ${form.description ?? ""}`} />
        </p>
      )}
      {children}
      {names.filter((name) => !more.includes(name)).map(input)}
      {more.length > 0 && (
        <details>
          <summary onClick={(event) => mustStayOpen && event.preventDefault()}>More options</summary>
          <div class="stack">{more.map(input)}</div>
        </details>
      )}
    </ChangeDialog>
  );
}

/** A button that opens the dialog of an operation. Its name for screen readers is the dialog's title if `isInRow`. */
export function OperationButton(
  { label, action = label, title = label, look, isInRow, disabled, hasPreview, ...dialog }:
    & Omit<OperationProps, "action" | "title">
    & Partial<Pick<OperationProps, "action" | "title">>
    & { label: string; look?: string; isInRow?: boolean; disabled?: boolean; hasPreview?: boolean },
) {
  const looks = [look, isInRow && "compact"].filter(Boolean).join(" ");
  return (
    <DialogButton
      label={label}
      name={isInRow ? title : undefined}
      look={looks}
      disabled={disabled}
      hasPreview={hasPreview}
    >
      <OperationDialog {...dialog} title={title} action={action} />
    </DialogButton>
  );
}

/** Deletes the object of a page after the user has typed its name, and then opens the screen `list`. */
export function DeleteButton(
  { label = "Delete", name, list, ...button }: Pick<OperationProps, "operation" | "given" | "main"> & {
    label?: string;
    name: string;
    list: string;
    disabled?: boolean;
  },
) {
  return (
    <OperationButton
      {...button}
      label={label}
      title={`${label} ${name}`}
      action="Confirm deletion"
      look="danger"
      danger
      confirms={name}
      onDone={() => goTo([list])}
    />
  );
}
