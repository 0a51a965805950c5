/**
 * Sends server-sent events to the open dashboard pages: `layout` (brokers and topics) when it changes, and a `pulse`
 * (live update) for each sample, both filtered by the user's ACLs. The cluster is sampled once a second for all pages
 * together, and not at all when no page is open. A page that reads too slowly misses some events, and then gets a full
 * update.
 */

import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { Gate } from "../../../common/core/work/gate.ts";
import { problemOf } from "../../admin/problem.ts";
import type { ConsoleContext } from "../context.ts";
import { anybody, type Sender, userOf } from "../sender.ts";
import type { Pulse } from "./snapshot.ts";
import type { ClusterSample } from "./sampling/sampler.ts";
import { AclFilter } from "./acl_filter.ts";

/** The maximum number of dashboard pages that may be open at once. Further pages are rejected. */
const MAX_WATCHERS = 64;
const PERIOD_MS = 1_000;
/** The maximum number of unread events queued for one page. */
const MAX_UNREAD = 8;

/** Encodes one server-sent event (`text/event-stream`). */
function eventBytes(name: string, data: unknown): Uint8Array<ArrayBuffer> {
  return encodeUtf8(`event: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
}

type Sink = ReadableStreamDefaultController<Uint8Array<ArrayBuffer>>;

interface Watcher {
  readonly sender: Sender;
  readonly sink: Sink;
  /**
   * Identifies the `Layout` that the page received last. Empty if the page needs a full update, because the page was
   * just opened or has missed an event.
   */
  layoutKey: string;
}

export class Watch {
  readonly #context: ConsoleContext;
  readonly #watchers = new Set<Watcher>();
  readonly #slots = new FairSlots(() => MAX_WATCHERS);
  /** The pause between two samples, which ends early if the node starts to stop. */
  readonly #pause = new Gate();
  #isRunning = false;
  #last: Pulse | null = null;

  constructor(context: ConsoleContext) {
    this.#context = context;
    context.stopping.addEventListener("abort", () => this.#pause.open());
  }

  /** Opens the event stream for one page. Returns null if too many pages are open, or the node is stopping. */
  open(sender: Sender = anybody): ReadableStream<Uint8Array<ArrayBuffer>> | null {
    const user = userOf(sender);
    if (!this.#slots.admits(user) || this.#context.stopping.aborted) return null;
    let watcher: Watcher;
    return new ReadableStream<Uint8Array<ArrayBuffer>>(
      {
        start: (sink) => {
          watcher = { sender, sink, layoutKey: "" };
          this.#watchers.add(watcher);
          this.#slots.take(user);
          this.#startSampling();
        },
        cancel: () => {
          if (this.#watchers.delete(watcher)) this.#slots.release(user);
        },
      },
      { highWaterMark: MAX_UNREAD },
    );
  }

  #startSampling(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#run().catch((error) => {
      this.#context.logger.error("the dashboard cannot read the state of the cluster", {
        error: messageOf(error),
      });
      this.#isRunning = false;
    });
  }

  async #run(): Promise<void> {
    const { clock, timers } = this.#context;
    const sampler = this.#context.sampler();
    const endWatch = sampler.watch();
    try {
      while (this.#watchers.size > 0 && !this.#context.stopping.aborted) {
        const startMs = clock.monotonicMs();
        await sampler.sample().then(
          (sample) => this.#broadcast(sample),
          (error) => this.#broadcastFailure(error),
        );
        await this.#pause.waitAtMost(
          timers,
          Math.max(PERIOD_MS / 4, PERIOD_MS - (clock.monotonicMs() - startMs)),
        );
      }
    } finally {
      endWatch();
    }
    this.#isRunning = false;
    if (this.#context.stopping.aborted) return this.#closeStreams();
    // Restarts sampling if a browser started to watch while the sampling loop was ending.
    if (this.#watchers.size > 0) this.#startSampling();
  }

  /** Closes all streams when the node stops, so that its pages start to reconnect. */
  #closeStreams(): void {
    for (const { sink } of this.#watchers) sink.close();
    this.#watchers.clear();
  }

  /**
   * Sends a sampling error to all pages, for example when a remote cluster is unreachable or rejects the credentials.
   */
  #broadcastFailure(error: unknown): void {
    const bytes = eventBytes("problem", { detail: messageOf(error), status: problemOf(error).status });
    for (const { sink } of this.#watchers) if ((sink.desiredSize ?? 0) > 0) sink.enqueue(bytes);
  }

  #broadcast({ layout, pulse: fullPulse }: ClusterSample): void {
    const ifNew = <Name extends keyof Pulse>(name: Name) =>
      fullPulse[name] === this.#last?.[name] ? null : fullPulse[name];
    const pulse = {
      ...fullPulse,
      groups: ifNew("groups"),
      storage: ifNew("storage"),
      transactions: ifNew("transactions"),
    };
    this.#last = fullPulse;
    // Encodes each event only once. Most users have permission to see all data, so their pages get identical events.
    const encoded = new Map<object, Uint8Array<ArrayBuffer>>();
    const send = ({ sink }: Watcher, name: string, data: object) => {
      if (!encoded.has(data)) encoded.set(data, eventBytes(name, data));
      sink.enqueue(encoded.get(data)!);
    };
    for (const watcher of this.#watchers) {
      if ((watcher.sink.desiredSize ?? 0) <= 0) {
        watcher.layoutKey = "";
        continue;
      }
      const filter = new AclFilter(watcher.sender, layout);
      const isNew = watcher.layoutKey !== filter.key;
      if (isNew) send(watcher, "layout", filter.layout);
      send(
        watcher,
        "pulse",
        filter.pulse(watcher.layoutKey === "" || (isNew && !filter.isWhole) ? fullPulse : pulse),
      );
      watcher.layoutKey = filter.key;
    }
  }
}
