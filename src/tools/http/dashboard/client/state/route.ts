/** The user's location in the dashboard, kept in the URL fragment so that links and the back button work. */

import { type Signal, signal, useSignal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";

export interface Route {
  /** The path segments. For example, `#/topics/orders/records` gives `["topics", "orders", "records"]`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

export function parseRoute(fragment: string): Route {
  const [path = "", ...query] = fragment.replace(/^#?\/?/, "").split("?");
  const segments = path.split("/").filter((segment) => segment !== "").map(decode);
  return { path: segments, query: new URLSearchParams(query.join("?")) };
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** Builds the URL fragment for a screen from its path segments and query parameters. */
export function hrefOf(
  path: readonly (string | number)[],
  query: Readonly<Record<string, string>> = {},
): string {
  const search = new URLSearchParams(query).toString();
  return `#/${path.map((segment) => encodeURIComponent(segment)).join("/")}${
    search === "" ? "" : `?${search}`
  }`;
}

export const route = signal<Route>(parseRoute(globalThis.location?.hash ?? ""));
/** A counter that increases when the user navigates, but not when a screen updates its own URL. */
export const visits = signal(0);

/** Keeps `route` in sync with the browser's address bar. */
export function followLocation(): void {
  addEventListener("hashchange", () => {
    route.value = parseRoute(location.hash);
    visits.value++;
  });
}

export function goTo(path: readonly string[]): void {
  location.hash = hrefOf(path);
}

/**
 * Stores the screen's state in the URL, so that reloads and links keep it. A null value removes a parameter. No history
 * entry is added, so the back button still goes to the previous screen.
 */
export function noteInAddress(values: Readonly<Record<string, string | null>>): void {
  const { path, query: before } = route.peek();
  const query = new URLSearchParams(before);
  for (const [name, value] of Object.entries(values)) {
    if (value === null) query.delete(name);
    else query.set(name, value);
  }
  if (query.toString() === before.toString()) return;
  globalThis.history.replaceState(null, "", hrefOf(path, Object.fromEntries(query)));
  route.value = { path, query };
}

/**
 * Returns a text signal that is stored in the URL parameter `name`. The parameter is omitted while the signal has its
 * default value, `usual`. Without a name, the signal is not stored.
 */
export function useAddress(name: string | null, usual = ""): Signal<string> {
  return useNoted(name, usual, { read: (text) => text ?? usual, write: (value) => value });
}

/** Returns a boolean signal that is stored in the URL parameter `name`. */
export function useAddressFlag(name: string): Signal<boolean> {
  return useNoted<boolean>(name, false, { read: (text) => text !== null, write: () => "yes" });
}

function useNoted<T>(
  name: string | null,
  usual: T,
  { read, write }: { read(text: string | null): T; write(value: T): string },
): Signal<T> {
  const value = useSignal(read(name && route.peek().query.get(name)));
  // Subscriptions act at once. An effect would wait for the next frame, and another change of the URL before that frame
  // would undo what the user has typed.
  useLayoutEffect(() => {
    if (name === null) return;
    const stops = [
      route.subscribe(({ query }) => value.value = read(query.get(name))),
      value.subscribe((now) => noteInAddress({ [name]: now === usual ? null : write(now) })),
    ];
    return () => stops.forEach((stop) => stop());
  }, []);
  return value;
}
