/**
 * The login session of this page. A browser has one cookie for all its tabs, so the page names its session in every
 * request, and shows nothing once that session has ended.
 */

import { batch, signal } from "@preact/signals";
import { type Session, SESSION_HEADER } from "../../snapshot.ts";

export const session = signal<Session>({ demo: false });
/** Whether the cluster has a schema registry that this page can use; false until the session is loaded. */
export const hasRegistry = signal(false);
/** Null until a response has named the session, and on a server without a login. */
export const sessionId = signal<string | null>(null);
export const isLoggedOut = signal(false);

let otherTabs: BroadcastChannel | undefined;

/** Asks the other tabs to check their sessions. A hidden tab sends no requests that would tell it. */
export const announceSessionChange = () => otherTabs?.postMessage(null);

/** Ends the page's session if a response belongs to another one, or asks for a login. */
export function checkSession({ headers, status }: Response): void {
  const id = headers.get(SESSION_HEADER);
  sessionId.value ??= id;
  if (id !== sessionId.value && (id !== null || status === 401)) isLoggedOut.value = true;
}

/** Loads the browser's current session. An open dialog survives if its user has logged in again. */
async function loadSession(): Promise<void> {
  // The live updates report a server that does not respond.
  const response = await fetch("./dashboard/session").catch(() => null);
  if (response === null) return;
  checkSession(response);
  if (!response.ok) return;
  const loaded: Session = await response.json();
  if (isLoggedOut.value && loaded.user !== session.value.user) return location.reload();
  batch(() => {
    session.value = loaded;
    hasRegistry.value = loaded.remote?.hasRegistry ?? true;
    sessionId.value = response.headers.get(SESSION_HEADER);
    isLoggedOut.value = false;
  });
}

export function startSession(): void {
  otherTabs = new BroadcastChannel("sluice session");
  otherTabs.onmessage = loadSession;
  void loadSession().then(announceSessionChange);
}
