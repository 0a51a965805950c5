/** The findings of `sluice doctor` for the user of this page. They are reloaded while the page has live updates. */

import { computed, effect, signal } from "@preact/signals";
import type { Finding } from "../../../../admin/health/finding.ts";
import { messageOf } from "../../../../../common/core/errors.ts";
import { request } from "../api.ts";
import { connection, pulse } from "./live.ts";
import { brokerViews, troubles } from "./view.ts";

/** The pause between two checks is this multiple of their duration, so that a large cluster is checked less often. */
const PAUSE_FACTOR = 10;
const MIN_PAUSE_MS = 5_000;
const MAX_PAUSE_MS = 30_000;
/** A tab takes over when the check of another tab is this late, plus a random part so that only one tab does. */
const TAKEOVER_MS = 1_000;

/** The findings that are not "ok", the wrong ones first. Null until the cluster has been checked. */
export const findings = signal<readonly Finding[] | null>(null);

async function check(stopped: AbortSignal): Promise<readonly Finding[]> {
  try {
    const response = await request<{ findings: Finding[] }>("GET", "/cluster/findings", undefined, stopped);
    return ["wrong", "note"].flatMap((wanted) => response.findings.filter(({ status }) => status === wanted));
  } catch (error) {
    return [{ status: "wrong", check: "cluster", detail: `cannot be checked: ${messageOf(error)}` }];
  }
}

/** The quorum and the findings both need DESCRIBE on the cluster. */
export const areFindingsHidden = computed(() => pulse.value?.isQuorumHidden === true);

/** Tells the other tabs that a check has begun (`found` is null) or ended, and when to expect the next message. */
interface CheckMessage {
  readonly found: readonly Finding[] | null;
  readonly pauseMs: number;
}

/** Checks now, and then whenever no other tab of the same cluster has done so in time. */
function checkRepeatedly(stopped: AbortSignal): void {
  const channel = new BroadcastChannel(`sluice findings ${location.pathname}`);
  const tell = (message: CheckMessage) => channel.postMessage(message);
  let timer: ReturnType<typeof setTimeout> | undefined;
  const checkAfter = (pauseMs: number) => {
    clearTimeout(timer);
    timer = setTimeout(checkNow, pauseMs);
  };
  const checkNow = async () => {
    if (document.visibilityState !== "visible") return checkAfter(MIN_PAUSE_MS);
    tell({ found: null, pauseMs: MAX_PAUSE_MS });
    const startMs = performance.now();
    const found = await check(stopped);
    if (stopped.aborted) return;
    const pauseMs = Math.max(
      MIN_PAUSE_MS,
      Math.min(PAUSE_FACTOR * (performance.now() - startMs), MAX_PAUSE_MS),
    );
    findings.value = found;
    tell({ found, pauseMs });
    checkAfter(pauseMs);
  };
  channel.onmessage = ({ data: { found, pauseMs } }: MessageEvent<CheckMessage>) => {
    if (found !== null) findings.value = found;
    checkAfter(pauseMs + TAKEOVER_MS * (1 + Math.random()));
  };
  stopped.addEventListener("abort", () => {
    clearTimeout(timer);
    channel.close();
  });
  void checkNow();
}

export function startChecks(): void {
  const outage = computed(() =>
    `${troubles.value[0]?.tone} ${brokerViews.value.filter(({ isFenced }) => isFenced).map(({ id }) => id)}`
  );
  // The findings describe one outage, so they are dropped, and a check starts, as soon as the live updates show another.
  outage.subscribe(() => findings.value = null);
  effect(() => {
    outage.value;
    if (areFindingsHidden.value) findings.value = [];
    if (areFindingsHidden.value || connection.value !== "live") return undefined;
    const stop = new AbortController();
    checkRepeatedly(stop.signal);
    return () => stop.abort();
  });
}
