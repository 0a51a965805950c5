/** The findings of `sluice doctor` for the user of this page. They are reloaded while the page has live updates. */

import { computed, effect, signal } from "@preact/signals";
import type { Finding } from "../../../../admin/health/finding.ts";
import { messageOf } from "../../../../core/errors.ts";
import { request } from "../api.ts";
import { connection, pulse } from "./live.ts";
import { troubles } from "./view.ts";

/** The pause between two checks is this multiple of their duration, so that a large cluster is checked less often. */
const PAUSE_FACTOR = 10;
const MIN_PAUSE_MS = 5_000;
const MAX_PAUSE_MS = 30_000;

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

async function checkRepeatedly(stopped: AbortSignal): Promise<void> {
  while (!stopped.aborted) {
    const startMs = performance.now();
    const found = document.visibilityState === "visible" ? await check(stopped) : findings.peek();
    if (stopped.aborted) return;
    findings.value = found;
    const pauseMs = Math.max(
      MIN_PAUSE_MS,
      Math.min(PAUSE_FACTOR * (performance.now() - startMs), MAX_PAUSE_MS),
    );
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

export function startChecks(): void {
  // The quorum and the findings both need DESCRIBE on the cluster.
  const isDenied = computed(() => pulse.value?.isQuorumHidden === true);
  const hasOutage = computed(() => troubles.value.length > 0);
  effect(() => {
    // Reading this signal starts a new check as soon as the live updates show that an outage has begun or ended.
    hasOutage.value;
    if (isDenied.value) findings.value = [];
    if (isDenied.value || connection.value !== "live") return undefined;
    const stop = new AbortController();
    void checkRepeatedly(stop.signal);
    return () => stop.abort();
  });
}
