/**
 * Removes the expired points of a backup, and then the objects that no point needs. It needs neither a cluster nor free
 * space, and does not wait for other runs.
 *
 * The order of the listings makes it safe beside those runs: points, objects, the markers of runs, and points again. A
 * run without a marker in that listing has either stored its point, or none of the listed objects. A run with a marker
 * keeps its own objects, and the points that it may continue.
 */

import { addTo, sum } from "../../common/core/collections/lists.ts";
import { batches } from "../../common/records/batch.ts";
import { CorruptObjectError, type StoredObject, StoreError } from "../../engine/tier/store/object_store.ts";
import { Chains, partitionKeyOf, type Piece } from "./chains.ts";
import { isSelected, latestOf, logsOf, type Point } from "./point.ts";
import {
  gapReportKeyOf,
  intactOf,
  type Marker,
  piecesAmong,
  type PointName,
  reportKeyOf,
  type Repository,
  runOfObject,
} from "./repository.ts";

/** A run that has stored nothing for this long is cancelled, because it was probably killed. */
const ABANDONED_MS = 3_600_000;

export interface PruneOptions {
  /** The points from before this time have expired, in Unix milliseconds. */
  readonly beforeMs: number;
  readonly dryRun?: boolean;
  /** Whether the cluster may have a topic. Without it, only a point that has selected the topic shows its deletion. */
  readonly mayExist?: (topic: string) => Promise<boolean>;
}

export interface Pruned {
  /** The number of removed points, and the size of the removed objects with batches. */
  readonly points: number;
  readonly bytes: number;
  /** The expired points that stay, with the topics that no later point has. */
  readonly spared: readonly { readonly timeMs: number; readonly topics: readonly string[] }[];
  /** What could not be done, and why. */
  readonly problems: readonly string[];
}

/** All objects with batches, and the reports that were there before them. */
interface Listing {
  readonly reports: ReadonlySet<string>;
  readonly objects: readonly StoredObject[];
  readonly chains: Chains;
}

interface Runs {
  /** The runs whose points were listed before the objects, and those of them whose points are removed. */
  readonly ended: ReadonlySet<string>;
  readonly removed: ReadonlySet<string>;
  readonly working: ReadonlySet<string>;
  /** Whether another run may be continuing a point, which it can have read before the point became corrupt. */
  readonly mayBeBase: (name: PointName) => boolean;
}

interface Needs {
  /** The objects that a point needs. */
  readonly keys: ReadonlySet<string>;
  /** The reports of the objects that a point lacks. */
  readonly gapReports: ReadonlySet<string>;
  /** The pieces that begin with records which no point has, and the first offset that one has. */
  readonly trimmed: readonly (readonly [Piece, number])[];
}

export async function prune(repository: Repository, options: PruneOptions): Promise<Pruned> {
  return await new Pruning(repository, options).run();
}

class Pruning {
  readonly #repository: Repository;
  readonly #options: PruneOptions;
  readonly #problems = new Set<string>();

  constructor(repository: Repository, options: PruneOptions) {
    this.#repository = repository;
    this.#options = options;
  }

  async run(): Promise<Pruned> {
    const repository = this.#repository;
    const { beforeMs } = this.#options;
    const names = await repository.existingPoints();
    const { newest, unreadable } = await repository.newestPoint(names);
    if (newest === null) {
      if (unreadable.length > 0) throw unreadable[0];
      // Another run has pruned all of them meanwhile.
      return { points: 0, bytes: 0, spared: [], problems: [] };
    }
    const reports = await repository.reports();
    const objects = await repository.recordObjects();
    const chains = new Chains(piecesAmong(objects));
    const ended = new Set(names.map(({ run }) => run));
    const markers = await repository.markers();
    const working = await this.#cancelAbandoned(markers.filter(({ run }) => !ended.has(run)), objects);

    const baseMs = Math.min(...working.map(({ baseMs }) => baseMs));
    const limitMs = Math.min(beforeMs, newest.name.timeMs, baseMs);
    const { removable, spared } = await this.#choose(names.filter(({ timeMs }) => timeMs < limitMs), {
      newest: newest.name,
      chains: intactOf(chains, reports),
    });
    await this.#remove(removable);
    const removed = new Set(removable.map(({ run }) => run));
    await this.#remove(markers.filter(({ run }) => removed.has(run)));
    const bytes = await this.#sweep(
      { reports, objects, chains },
      {
        ended,
        removed,
        working: new Set(working.map(({ run }) => run)),
        mayBeBase: ({ run, timeMs }) => timeMs >= baseMs || run === newest.name.run || !ended.has(run),
      },
    );
    return { points: removable.length, bytes, spared, problems: [...this.#problems] };
  }

  /** Removes the objects that no point needs, and returns their size. */
  async #sweep(
    { reports, objects, chains }: Listing,
    { ended, removed, working, mayBeBase }: Runs,
  ): Promise<number> {
    const kept = (await this.#repository.points()).filter(({ run }) => !removed.has(run));
    // A point that has been added since may continue chains whose ends were not listed.
    const needs = await this.#needs(
      kept,
      kept.every(({ run }) => ended.has(run)) ? chains : await this.#repository.chains(),
      mayBeBase,
    );
    if (needs === null) return 0;
    const isKept = ({ key }: StoredObject) => needs.keys.has(key) || working.has(runOfObject(key));
    const unneeded = objects.filter((object) => !isKept(object));
    await this.#remove(unneeded);
    if (reports.size > 0) {
      const current = new Set([...needs.gapReports, ...chains.pieces.filter(isKept).map(reportKeyOf)]);
      await this.#remove([...reports].filter((key) => !current.has(key)).map((key) => ({ key })));
    }
    for (const [piece, startOffset] of needs.trimmed) {
      if (!reports.has(reportKeyOf(piece))) await this.#shorten(piece, startOffset);
    }
    return sum(unneeded.map(({ sizeBytes }) => sizeBytes));
  }

  /** Returns the markers of the runs that are still working. All times are those of the object store. */
  async #cancelAbandoned(
    markers: readonly Marker[],
    objects: readonly StoredObject[],
  ): Promise<readonly Marker[]> {
    if (markers.length === 0) return markers;
    const lastMs = new Map(markers.map(({ run }) => [run, 0]));
    let nowMs = this.#options.dryRun ? 0 : await this.#repository.timeNow(markers[0]!) ?? 0;
    const note = (run: string, { storedMs }: StoredObject) => {
      nowMs = Math.max(nowMs, storedMs);
      if (storedMs > (lastMs.get(run) ?? Infinity)) lastMs.set(run, storedMs);
    };
    for (const marker of markers) note(marker.run, marker);
    for (const object of objects) note(runOfObject(object.key), object);
    const { working = [], abandoned = [] } = Object.groupBy(
      markers,
      ({ run }) => lastMs.get(run)! > nowMs - ABANDONED_MS ? "working" : "abandoned",
    );
    await this.#remove(abandoned);
    return working;
  }

  /** Spares the last intact point of each topic that may still exist, and the points that may be intact. */
  async #choose(
    expired: readonly PointName[],
    { newest, chains }: { readonly newest: PointName; readonly chains: Chains },
  ): Promise<Pick<Pruned, "spared"> & { readonly removable: readonly PointName[] }> {
    const lastWith = new Map<string, PointName>();
    const unknown = new Set<PointName>();
    for await (const [name, point] of this.#repository.readPoints([...expired, newest])) {
      if (point instanceof StoreError) {
        if (!this.#isLost(point)) unknown.add(name);
        continue;
      }
      const present = new Set(point.topics.map(({ name }) => name));
      for (const topic of lastWith.keys()) {
        if (!present.has(topic) && isSelected(topic, point)) lastWith.delete(topic);
      }
      for (const topic of point.topics) {
        if (
          topic.partitions.some((saved) => latestOf(saved).staleSinceMs === 0) && lastWith.has(topic.name)
        ) continue;
        if (logsOf([topic]).every((log) => chains.gapIn(log) === null)) {
          lastWith.set(topic.name, name);
        }
      }
    }
    const topicsOf = new Map<PointName, string[]>();
    for (const [topic, name] of lastWith) {
      if (name !== newest && (await this.#options.mayExist?.(topic) ?? true)) addTo(topicsOf, name, topic);
    }
    return {
      removable: expired.filter((name) => !topicsOf.has(name) && !unknown.has(name)),
      spared: Array.from(topicsOf, ([{ timeMs }, topics]) => ({ timeMs, topics })),
    };
  }

  /** Returns null if it is unknown what a point needs. */
  async #needs(
    names: readonly PointName[],
    chains: Chains,
    mayBeBase: Runs["mayBeBase"],
  ): Promise<Needs | null> {
    const needed = new Map<Piece, number>();
    const gapReports = new Set<string>();
    /** By partition, the offsets behind missing objects. Their pieces stay, because those objects may be put back. */
    const cutOff = new Map<string, { readonly from: number; readonly to: number }>();
    const note = ({ topics }: Point) => {
      for (const log of logsOf(topics)) {
        chains.collect(log, needed);
        const gap = chains.gapIn(log);
        if (gap === null) continue;
        gapReports.add(gapReportKeyOf(log, gap));
        const partition = partitionKeyOf(log.topic.id, log.index);
        const { from = Infinity, to = 0 } = cutOff.get(partition) ?? {};
        cutOff.set(partition, { from: Math.min(from, log.startOffset), to: Math.max(to, gap.to) });
      }
    };
    for await (const [name, point] of this.#repository.readPoints(names)) {
      if (!(point instanceof StoreError)) note(point);
      // Another run is pruning if a point has vanished. A point that was not listed may have taken over its objects.
      else if (point.isMissing || !this.#isLost(point) || mayBeBase(name)) return null;
    }
    const keys = new Set(
      chains.pieces.filter((piece) => {
        const range = cutOff.get(piece.partition);
        return needed.has(piece) || (range !== undefined && piece.to > range.from && piece.to <= range.to);
      }).map(({ key }) => key),
    );
    const trimmed = needed.entries().filter(([{ from, partition }, start]) =>
      start > from && !cutOff.has(partition)
    );
    return { keys, gapReports, trimmed: [...trimmed] };
  }

  /** Replaces a piece with one that has the same end, and lacks the batches before `startOffset`. */
  async #shorten(piece: Piece, startOffset: number): Promise<void> {
    if (this.#options.dryRun) return;
    try {
      const bytes = await this.#repository.read(piece);
      const { at = bytes.length } = batches(bytes).find(({ nextOffset }) => nextOffset > startOffset) ?? {};
      await this.#repository.addPiece(piece.partition, { ...piece, from: startOffset, previousRun: null }, [
        bytes.subarray(at),
      ]);
      await this.#remove([piece]);
    } catch (error) {
      if (!(error instanceof StoreError) || error.isTransient) throw error;
      // Another run has shortened a piece that is missing now.
      if (!error.isMissing) {
        this.#problems.add(`${error.message}; so records that the cluster has deleted stay in that object`);
      }
    }
  }

  /** Whether a point can never be restored. Otherwise it may only need another key or permission, which is a problem. */
  #isLost(error: StoreError): boolean {
    if (error.isMissing || error instanceof CorruptObjectError) return true;
    this.#problems.add(
      `${error.message}; no records are removed until that point can be read, or you delete it`,
    );
    return false;
  }

  async #remove(objects: readonly { readonly key: string }[]): Promise<void> {
    if (!this.#options.dryRun) await this.#repository.remove(objects.map(({ key }) => key));
  }
}
