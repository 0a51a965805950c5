/** What a component asks of the node while it is shown. */

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { messageOf } from "../../../../core/errors.ts";
import { request } from "../api.ts";

/** Brokers learn of a change a moment after the controller has acknowledged it, in milliseconds. */
const SETTLE_MS = 700;

interface AskOptions {
  /** Asks again and again, at this interval. */
  readonly everyMs?: number;
  /** Asks again whenever this changes. */
  readonly after?: unknown;
}

export interface Answer<T> {
  /** The last answer; null before the first one. */
  readonly answer: T | null;
  /** Why there was none, for the reader; null when there was one. */
  readonly problem: string | null;
  /** Asks again after a change: now, and when the brokers know of it. */
  askAgain(): void;
}

/** Asks for `address` as soon as there is one, and again when it changes. */
export function useAnswer<T>(address: string | null, { everyMs, after }: AskOptions = {}): Answer<T> {
  // Each result has its address, so that a screen never shows the data of the one before it.
  const last = useSignal<
    { readonly address: string; readonly answer: T | null; readonly problem: string | null } | null
  >(null);
  const asked = useSignal(0);
  useEffect(() => {
    if (address === null) return;
    const stop = new AbortController();
    const ask = async () => {
      try {
        const answer = await request<T>("GET", address, undefined, stop.signal);
        if (!stop.signal.aborted) last.value = { address, answer, problem: null };
      } catch (error) {
        const answer = last.value?.address === address ? last.value.answer : null;
        if (!stop.signal.aborted) last.value = { address, answer, problem: messageOf(error) };
      }
    };
    void ask();
    const timer = everyMs === undefined ? undefined : setInterval(ask, everyMs);
    return () => {
      stop.abort();
      clearInterval(timer);
    };
  }, [address, everyMs, after, asked.value]);
  const { answer = null, problem = null } = last.value?.address === address ? last.value : {};
  const askAgain = () => {
    asked.value++;
    setTimeout(() => asked.value++, SETTLE_MS);
  };
  return { answer, problem, askAgain };
}
