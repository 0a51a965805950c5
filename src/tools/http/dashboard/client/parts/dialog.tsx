/** @jsxImportSource preact */
/** Dialogs, and the notice of what the last one has done. */

import { signal, useSignal } from "@preact/signals";
import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { messageOf } from "../../../../../common/core/errors.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { UnknownOutcome } from "../api.ts";
import { isLoggedOut, session } from "../state/session.ts";
import { parseRoute, route, visits } from "../state/route.ts";
import { Button, Note } from "./basics.tsx";
import { TextField } from "./fields.tsx";
import { Changes, type PlanState, Verdict } from "./plan.tsx";

/** The open dialog is kept apart from its page, so that new data can neither change nor close it. */
const openDialog = signal<VNode | null>(null);
let opener: HTMLElement | null = null;
const closeDialog = () => openDialog.value = null;

const notice = signal<{ readonly text: string; readonly page: string } | null>(null);

/** Says what an action has done, on the page that the browser shows now or is about to show. */
export function announce(text: string): void {
  notice.value = { text, page: parseRoute(location.hash).path.join("/") };
}

export function DialogHost() {
  useLayoutEffect(() => visits.subscribe(closeDialog), []);
  // Returns the focus when the dialog closes. `useEffect` would run a frame later, and take the focus from whatever the
  // user has moved to.
  useLayoutEffect(() => void (openDialog.value === null && opener?.focus()), [openDialog.value]);
  // The server then shows its login page, or the dashboard in the browser's new session.
  const mustLeave = isLoggedOut.value && openDialog.value === null;
  useLayoutEffect(() => void (mustLeave && location.reload()), [mustLeave]);
  const shown = notice.value?.page === route.value.path.join("/") && !isLoggedOut.value ? notice.value : null;
  return (
    <>
      <div class="notice" role="status">
        {shown && (
          <Note tone="good">
            {visible(shown.text)}
            <Button isCompact onClick={() => notice.value = null}>Dismiss</Button>
          </Note>
        )}
      </div>
      {openDialog.value}
    </>
  );
}

/** Replaces the content of a dialog, which comes back if the same user logs in again. */
const LOGGED_OUT = (
  <form method="dialog">
    <h2>Your session has ended</h2>
    <p>
      To keep what you have typed here, <a href="./login" target="_blank">log in again in a new tab</a>.
    </p>
    <footer class="actions">
      <button type="submit" class="button">Close</button>
    </footer>
  </form>
);

const FIELDS = "input, select, textarea, summary";

/** A dialog with a form, for a {@link DialogButton}. The user can close it with the Escape key or a button. */
export function FormDialog(
  {
    title,
    action,
    danger,
    ready = true,
    wide,
    sendsRecords,
    isStoppable,
    isLoading,
    closing = "Cancel",
    onSubmit,
    footer,
    children,
  }: {
    title: string;
    action: string;
    danger?: boolean;
    ready?: boolean;
    wide?: boolean;
    /** Whether only the button submits the form, and Enter in a field does not. A stored record cannot be undone. */
    sendsRecords?: boolean;
    /** Whether the dialog may be closed while it works. */
    isStoppable?: boolean;
    /** Whether fields are still to come. The first one then takes the focus, unless another field has it. */
    isLoading?: boolean;
    /** The label of the button that closes the dialog. */
    closing?: string;
    /**
     * Submits the form. If the promise rejects, the dialog shows the error. If the promise resolves to "stay", the
     * dialog stays open. Any other result closes the dialog.
     */
    onSubmit: () => Promise<void | "stay">;
    /** Stays in view with the buttons, however long the form is. */
    footer?: ComponentChildren;
    children: ComponentChildren;
  },
) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => element.current?.showModal(), []);
  useLayoutEffect(() => {
    if (isLoading !== false || document.activeElement?.matches(FIELDS)) return;
    element.current?.querySelector<HTMLElement>(FIELDS)?.focus();
  }, [isLoading]);
  // Work that ends after its dialog was closed must not close a later dialog.
  const close = () => element.current?.isConnected && closeDialog();
  const busy = useSignal(false);
  const problem = useSignal<{ readonly error: unknown } | null>(null);
  /** Whether a text area has an edit that Escape would discard, and whether the user has been told. */
  const edit = useSignal<"none" | "unsaved" | "warned">("none");
  const submit = async (event: Event) => {
    event.preventDefault();
    event.stopPropagation();
    if (busy.value || !ready) return;
    busy.value = true;
    problem.value = null;
    try {
      if (await onSubmit() !== "stay") close();
      else if (sendsRecords) edit.value = "none";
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
  const onCancel = (event: Event) => {
    if (mustStay) return event.preventDefault();
    if (edit.value !== "unsaved") return;
    event.preventDefault();
    edit.value = "warned";
  };
  const onInput = ({ target }: Event) => target instanceof HTMLTextAreaElement && (edit.value = "unsaved");
  return (
    <dialog
      ref={element}
      class={wide ? "wide" : ""}
      aria-label={isLoggedOut.value ? "Logged out" : title}
      onClose={close}
      onCancel={onCancel}
    >
      {isLoggedOut.value
        ? LOGGED_OUT
        : (
          <form key="form" onSubmit={submit} onKeyDown={onKeyDown} onInput={onInput}>
            <h2>{visible(title)}</h2>
            {children}
            <footer>
              {footer}
              {edit.value === "warned" && <Note tone="warn">Press Escape again to discard your edit.</Note>}
              {problem.value !== null && (
                <Note tone={problem.value.error instanceof UnknownOutcome ? "warn" : "bad"}>
                  {messageOf(problem.value.error)}
                </Note>
              )}
              <div class="actions">
                <Button disabled={mustStay} onClick={close}>{closing}</Button>
                <button
                  type="submit"
                  class={`button main-action ${danger ? "danger" : ""}`}
                  // A disabled button would lose the keyboard focus while it works.
                  disabled={!ready}
                  aria-disabled={busy.value}
                  // The second click of a double click would repeat the action, or confirm a plan that nobody has read.
                  onClick={(event) => event.detail > 1 && event.preventDefault()}
                >
                  {busy.value ? "Working…" : action}
                </button>
              </div>
            </footer>
          </form>
        )}
    </dialog>
  );
}

export interface ChangeDialogProps {
  readonly title: string;
  readonly action: string;
  readonly danger?: boolean;
  readonly isLoading?: boolean;
  readonly plan: PlanState;
  /** A name that the user must type to confirm. */
  readonly confirms?: string;
  /** Replaces the summary in the notice, for a change that goes on in the background. */
  readonly started?: string;
  readonly onDone?: () => void;
  readonly children: ComponentChildren;
}

/** A dialog whose form describes one change. Its plan is on the screen before the user can confirm it. */
export function ChangeDialog({ plan, confirms, started, onDone, children, ...dialog }: ChangeDialogProps) {
  const typed = useSignal("");
  const submit = async () => {
    const result = await plan.run();
    if (result === null) return "stay" as const;
    onDone?.();
    return announce([started ?? result[0], ...result.slice(1)].join(" "));
  };
  const isAllowed = (confirms ?? "").trim() === typed.value.trim() && !session.value.remote?.isReadOnly;
  return (
    <FormDialog
      {...dialog}
      wide
      ready={plan.isReady && isAllowed}
      footer={plan.shown && <Verdict shown={plan.shown} fields={plan.fields} />}
      onSubmit={submit}
    >
      {children}
      {confirms !== undefined && <TextField label={`Type ${confirms} to confirm`} value={typed} />}
      <div>
        <Button isCompact disabled={!plan.preview} onClick={() => void plan.preview?.()}>Preview</Button>
      </div>
      {plan.shown && <Changes shown={plan.shown} />}
    </FormDialog>
  );
}

/**
 * A button that opens its child, a dialog. A read-only dashboard hides the button through the CSS class `changes`,
 * unless `hasPreview` says that the dialog is useful there too.
 */
export function DialogButton(
  { label, name, look = "", disabled, hasPreview, children }: {
    label: string;
    /** The button's name for screen readers. Set it if the visible label alone is ambiguous. */
    name?: string | undefined;
    look?: string;
    disabled?: boolean | undefined;
    hasPreview?: boolean | undefined;
    children: VNode;
  },
) {
  const open = (event: MouseEvent) => {
    opener = event.currentTarget as HTMLElement;
    notice.value = null;
    openDialog.value = children;
  };
  return (
    <button
      type="button"
      class={`button ${hasPreview ? "" : "changes"} ${look}`}
      aria-label={name}
      disabled={disabled}
      onClick={open}
    >
      {label}
    </button>
  );
}
