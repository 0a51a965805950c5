/** @jsxImportSource preact */
/** Dialogs: forms for actions, and the confirmation before a deletion. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { messageOf } from "../../../../../common/core/errors.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { UnknownOutcome } from "../api.ts";
import { goTo } from "../state/route.ts";
import { Note } from "./basics.tsx";
import { TextField } from "./fields.tsx";
import { type ChangeRequest, usePlan } from "./plan.tsx";

/**
 * A dialog with a form. The dialog is open as long as this component is rendered. The user can close it with the Escape
 * key or a button.
 */
export function FormDialog(
  {
    title,
    action,
    danger,
    ready = true,
    wide,
    sendsRecords,
    isStoppable,
    closing = "Cancel",
    onSubmit,
    onClose,
    children,
  }: {
    title: string;
    action: string;
    danger?: boolean;
    ready?: boolean;
    wide?: boolean;
    /** Whether only the button submits the form, and Enter in a field does not. A stored record cannot be undone. */
    sendsRecords?: boolean;
    /** Whether closing the dialog stops the work that it has begun. */
    isStoppable?: boolean;
    /** The label of the button that closes the dialog. */
    closing?: string;
    /**
     * Submits the form. If the promise rejects, the dialog shows the error. If the promise resolves to "stay", the
     * dialog stays open. Any other result closes the dialog.
     */
    onSubmit: () => Promise<void | "stay">;
    onClose: () => void;
    children: ComponentChildren;
  },
) {
  const element = useRef<HTMLDialogElement>(null);
  // Returns the focus to the opener when the dialog closes. The cleanup of `useEffect` would run a frame later, and
  // take the focus from whatever the user has moved to.
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    element.current?.showModal();
    return () => opener?.isConnected && opener.focus();
  }, []);
  const busy = useSignal(false);
  const problem = useSignal<{ readonly error: unknown } | null>(null);
  const submit = async (event: Event) => {
    event.preventDefault();
    event.stopPropagation();
    if (busy.value || !ready) return;
    busy.value = true;
    problem.value = null;
    try {
      if (await onSubmit() !== "stay") onClose();
    } catch (error) {
      problem.value = { error };
    } finally {
      busy.value = false;
    }
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || event.target instanceof HTMLTextAreaElement) return;
    if (event.repeat || (sendsRecords && !(event.target instanceof HTMLButtonElement))) {
      event.preventDefault();
    }
  };
  // Closing would not take back a request that has been sent, but would hide its result.
  const mustStay = busy.value && !isStoppable;
  return (
    <dialog
      ref={element}
      class={wide ? "wide" : ""}
      aria-label={title}
      onClose={onClose}
      onCancel={(event) => mustStay && event.preventDefault()}
    >
      <form onSubmit={(event) => void submit(event)} onKeyDown={onKeyDown}>
        <h2>{visible(title)}</h2>
        {children}
        {problem.value !== null && (
          <Note tone={problem.value.error instanceof UnknownOutcome ? "warn" : "bad"}>
            {messageOf(problem.value.error)}
          </Note>
        )}
        <div class="actions">
          <button type="button" class="button" disabled={mustStay} onClick={onClose}>{closing}</button>
          <button
            type="submit"
            class={`button main-action ${danger ? "danger" : ""}`}
            disabled={!ready || busy.value}
            // The second click of a double click would repeat the action, or confirm a plan that nobody has read.
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {busy.value ? "Working…" : action}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/**
 * A dialog whose form describes one change; `change` is null while the form is incomplete. With `danger` or
 * `showsPlan`, the plan (the server's preview of the change) is on the screen before the user confirms it. With
 * `confirms`, the user must also type that name.
 */
export function ChangeDialog(
  { change, danger = false, showsPlan = danger, confirms, onDone, children, ...dialog }: {
    title: string;
    action: string;
    danger?: boolean;
    change: ChangeRequest | null;
    showsPlan?: boolean;
    confirms?: string;
    onDone?: () => void;
    onClose: () => void;
    children: ComponentChildren;
  },
) {
  const plan = usePlan(change, { isAutomatic: showsPlan });
  const typed = useSignal("");
  const submit = async () => await plan.run() ? onDone?.() : "stay" as const;
  const isConfirmed = confirms === undefined || typed.value === confirms;
  return (
    <FormDialog
      {...dialog}
      danger={danger}
      wide={showsPlan}
      ready={change !== null && isConfirmed && !(showsPlan && (plan.plan === null || plan.isRefused))}
      onSubmit={submit}
    >
      {children}
      {showsPlan && (
        <div>
          <button
            type="button"
            class="button compact"
            disabled={change === null}
            onClick={() => void plan.preview()}
          >
            Preview
          </button>
        </div>
      )}
      {plan.view}
      {confirms !== undefined && <TextField label={`Type ${confirms} to confirm`} value={typed} />}
    </FormDialog>
  );
}

/**
 * A button that opens a dialog for changing the cluster. A read-only dashboard hides the button through the CSS class
 * `changes`, unless `hasPreview` is set.
 */
export function DialogButton(
  { label, name, look = "", hasPreview = false, children }: {
    label: string;
    /** The button's name for screen readers. Set it if the visible label alone is ambiguous. */
    name?: string;
    look?: string;
    /**
     * Whether the dialog first shows a preview of the change. Such a dialog is also available on a read-only dashboard.
     */
    hasPreview?: boolean;
    children: (close: () => void) => ComponentChildren;
  },
) {
  const isOpen = useSignal(false);
  return (
    <>
      <button
        type="button"
        class={`button ${hasPreview ? "" : "changes"} ${look}`}
        aria-label={name}
        onClick={() => isOpen.value = true}
      >
        {label}
      </button>
      {isOpen.value && children(() => isOpen.value = false)}
    </>
  );
}

/** A button that asks for confirmation, then sends a request that needs no further input. */
export function ConfirmButton(
  { label, name, look = "compact danger", change, onDone, children }: {
    label: string;
    name: string;
    look?: string;
    change: ChangeRequest;
    onDone: () => void;
    children: ComponentChildren;
  },
) {
  return (
    <DialogButton label={label} name={name} look={look}>
      {(close) => (
        <ChangeDialog title={name} action={label} danger change={change} onDone={onDone} onClose={close}>
          <p>{children}</p>
        </ChangeDialog>
      )}
    </DialogButton>
  );
}

/**
 * Deletes the resource at `address` after the user has typed its name, and then opens the list of the remaining
 * resources.
 */
export function DeleteDialog(
  { title, name, address, list, onClose, children }: {
    title: string;
    name: string;
    address: string;
    /** The list screen to open after the deletion, such as "groups". */
    list: string;
    onClose: () => void;
    children: ComponentChildren;
  },
) {
  return (
    <ChangeDialog
      title={title}
      action="Delete permanently"
      danger
      change={{ method: "DELETE", address }}
      confirms={name}
      onDone={() => goTo([list])}
      onClose={onClose}
    >
      <p>{children}</p>
    </ChangeDialog>
  );
}
