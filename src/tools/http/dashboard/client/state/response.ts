/** A hook that loads data from the server while a component is shown. */

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { messageOf } from "../../../../../common/core/errors.ts";
import { ApiError, request } from "../api.ts";

/** The time in milliseconds that brokers need to learn of a change after the controller has acknowledged it. */
const SETTLE_MS = 700;

const REFRESH_MS = 5_000;

interface AskOptions {
  /** The pause before the request is repeated; Infinity for data that never changes. */
  readonly everyMs?: number;
  /** Repeats the request whenever this value changes. */
  readonly after?: unknown;
}

export interface ResponseState<T> {
  /** The last successful response for this address, which a failed reload keeps; null before the first one. */
  readonly response: T | null;
  /** The error message for the user; null when the request succeeded. */
  readonly problem: string | null;
  /** Reloads the data after a change: once now, and again when the brokers have had time to apply the change. */
  askAgain(): void;
}

/** New data could change the action of an open dialog, or remove the row that the dialog belongs to. */
const isPaused = () =>
  document.visibilityState === "hidden" || document.querySelector("dialog[open]") !== null;

/** Loads JSON from the URL `address`, and keeps it up to date. A null address loads nothing. */
export function useResponse<T>(
  address: string | null,
  { everyMs = REFRESH_MS, after }: AskOptions = {},
): ResponseState<T> {
  // Each result is stored with its address, so that a screen never shows the previous address's data.
  const last = useSignal<
    { readonly address: string; readonly response: T | null; readonly problem: string | null } | null
  >(null);
  const asked = useSignal(0);
  useEffect(() => {
    if (address === null) return;
    const stop = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const ask = async (isRefresh: boolean) => {
      const mayShow = () => !stop.signal.aborted && !(isRefresh && isPaused());
      try {
        const response = mayShow()
          ? { value: await request<T>("GET", address, undefined, stop.signal) }
          : null;
        if (response !== null && mayShow()) last.value = { address, response: response.value, problem: null };
      } catch (error) {
        const response = last.value?.address === address ? last.value.response : null;
        const problem = `${response === null ? "" : "This data could not be refreshed: "}${messageOf(error)}`;
        if (mayShow()) last.value = { address, response, problem };
        // Brokers log each denial.
        if (error instanceof ApiError && error.status === 403) return;
      }
      if (everyMs < Infinity && !stop.signal.aborted) timer = setTimeout(() => void ask(true), everyMs);
    };
    void ask(false);
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [address, everyMs, after, asked.value]);
  const { response = null, problem = null } = last.value?.address === address ? last.value : {};
  const askAgain = () => {
    asked.value++;
    setTimeout(() => asked.value++, SETTLE_MS);
  };
  return { response, problem, askAgain };
}
