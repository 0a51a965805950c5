/** A hook that loads data from the server while a component is shown. */

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { messageOf } from "../../../../core/errors.ts";
import { request } from "../api.ts";

/** The time in milliseconds that brokers need to learn of a change after the controller has acknowledged it. */
const SETTLE_MS = 700;

interface AskOptions {
  /** Repeats the request at this interval. */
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

/** Loads JSON from the URL `address`, and reloads it when `address` changes. A null address loads nothing. */
export function useResponse<T>(
  address: string | null,
  { everyMs, after }: AskOptions = {},
): ResponseState<T> {
  // Each result is stored with its address, so that a screen never shows the previous address's data.
  const last = useSignal<
    { readonly address: string; readonly response: T | null; readonly problem: string | null } | null
  >(null);
  const asked = useSignal(0);
  useEffect(() => {
    if (address === null) return;
    const stop = new AbortController();
    const ask = async () => {
      try {
        const response = await request<T>("GET", address, undefined, stop.signal);
        if (!stop.signal.aborted) last.value = { address, response, problem: null };
      } catch (error) {
        const response = last.value?.address === address ? last.value.response : null;
        if (!stop.signal.aborted) last.value = { address, response, problem: messageOf(error) };
      }
    };
    void ask();
    const timer = everyMs === undefined ? undefined : setInterval(ask, everyMs);
    return () => {
      stop.abort();
      clearInterval(timer);
    };
  }, [address, everyMs, after, asked.value]);
  const { response = null, problem = null } = last.value?.address === address ? last.value : {};
  const askAgain = () => {
    asked.value++;
    setTimeout(() => asked.value++, SETTLE_MS);
  };
  return { response, problem, askAgain };
}
