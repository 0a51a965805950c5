/**
 * The objects of a backup in a directory or a bucket.
 *
 * No object is ever changed. A run stores its new batches, and then its point, so a point exists only once it is
 * complete. The name of each object has the checksum of its content. Objects with other names belong to other programs, and are never removed.
 */

import { concatenate, encodeUtf8, textOf } from "../../common/core/bytes/bytes.ts";
import { hexOfUuid } from "../../common/core/bytes/uuid.ts";
import { compareTexts } from "../../common/core/collections/lists.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { topicNameProblem } from "../../common/core/topic_names.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import type { Loop } from "../../common/core/work/runner.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { crc32c } from "../../common/records/checksums/crc32c.ts";
import {
  ChangedContentError,
  isSealed,
  type ObjectSeal,
  openObject,
  sealObject,
} from "../../engine/tier/encoding/sealed_object.ts";
import {
  contentOf,
  CorruptObjectError,
  finishedKeyOf,
  hasObject,
  OBJECTS_PER_REMOVAL,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "../../engine/tier/store/object_store.ts";
import { keyRingOf, openPlainStore, type StoreSettings } from "../../engine/tier/store/open_store.ts";
import { Chains, type Gap, type Link, partitionKeyOf, type Piece } from "./chains.ts";
import { type Point, POINT_FORMAT, type PruningNote, type SavedLog } from "./point.ts";

const POINTS = "points/";
const RECORDS = "records/";
const RUNS = "runs/";
/** An empty object here reports that `verify` could not find or read an object with batches. */
const REPORTS = "corrupt/";
const REPORT_NAME = /^corrupt\/[0-9a-f]{16}$/;
/** An empty object here has the time and the `--keep` of the last `backup prune`, for the runs that do not prune. */
const PRUNED = "pruned/";
const PRUNED_NAME = /^pruned\/(\d+)-keep-(\d+)$/;
const POINT_NAME = /^points\/(\d+)-([0-9a-f]{12})-([0-9a-f]{8})\.json$/;
const MARKER_NAME = /^runs\/([0-9a-f]{12})(?:-(\d+)(?:-\d+)?)?$/;
const PIECE_NAME =
  /^records\/([0-9a-f]{32}\/\d+)-(\d+)-(\d+)-([0-9a-f]+)-([0-9a-f]+|first)-([0-9a-f]{8})\.log$/;
const RUN_ID_LENGTH = 12;
const POINT_READS = { atOnce: 16 };
/** How often a run that only reads shows that it is working. */
const RENEWAL_MS = 600_000;
/** A run lists the points of this period first, because the newest one is usually among them. */
const RECENT_MS = 3_600_000;
const NO_CONTENT = contentOf(new Uint8Array(0));

export interface PointName {
  readonly key: string;
  readonly timeMs: number;
  readonly run: string;
  readonly checksum: string;
}

type PointTime = Pick<PointName, "key" | "timeMs">;

export interface NewestPoint {
  readonly newest: { readonly name: PointName; readonly point: Point } | null;
  /** Why the later points cannot be read, newest first. */
  readonly unreadable: readonly StoreError[];
}

/** An empty object with which a run keeps pruning from its objects, and from the points since `baseMs`. */
export interface Marker extends StoredObject {
  readonly run: string;
  readonly baseMs: number;
}

export const checksumOf = (bytes: Uint8Array): string => crc32c(bytes).toString(16).padStart(8, "0");
const markerKey = ({ run, baseMs }: Pick<Marker, "run" | "baseMs">) => `${RUNS}${run}-${baseMs}`;

export const reportKeyOf = ({ key, checksum }: Pick<Piece, "key" | "checksum">): string =>
  REPORTS + checksumOf(encodeUtf8(key)) + checksum;

/** The report of a missing object, whose name is unknown. It only makes the next run check the backup. */
export function gapReportKeyOf({ topic, index }: SavedLog, { to, run }: Gap): string {
  return reportKeyOf({ key: `${partitionKeyOf(topic.id, index)}-${to}-${run}`, checksum: "00000000" });
}

/** Leaves out the objects that are reported as corrupt. */
export function intactOf(chains: Chains, reports: ReadonlySet<string>): Chains {
  return reports.size === 0 ? chains : chains.without((piece) => reports.has(reportKeyOf(piece)));
}

/** The run that stored, or is storing, an object with batches. */
export const runOfObject = (key: string): string =>
  PIECE_NAME.exec(finishedKeyOf(key))![4]!.slice(0, RUN_ID_LENGTH);

export function piecesAmong(objects: readonly StoredObject[]): Piece[] {
  return objects.flatMap(({ key, sizeBytes, storedMs }) => {
    const [, partition, from, to, run, previous, checksum] = PIECE_NAME.exec(key) ?? [];
    return partition === undefined ? [] : {
      key,
      sizeBytes,
      storedMs,
      partition,
      from: Number(from),
      to: Number(to),
      run: run!,
      previousRun: previous === "first" ? null : previous!,
      checksum: checksum!,
    };
  });
}

/** The marker of this process's run. */
export class RunMarker {
  readonly #store: ObjectStore;
  readonly #clock: Loop["clock"];
  /** The marker itself, and then its renewals. */
  readonly #keys: [string, ...string[]];
  #renewedMs: number;

  constructor(store: ObjectStore, key: string, clock: Loop["clock"]) {
    this.#store = store;
    this.#clock = clock;
    this.#keys = [key];
    this.#renewedMs = clock.monotonicMs();
  }

  /** Shows that the run is working. A renewal has its own name, so that it cannot undo a cancellation. */
  async renew(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#renewedMs < RENEWAL_MS) return;
    this.#renewedMs = this.#clock.monotonicMs();
    const key = `${this.#keys[0]}-${this.#keys.length}`;
    this.#keys.push(key);
    await this.#store.put(key, NO_CONTENT);
  }

  exists(): Promise<boolean> {
    return hasObject(this.#store, this.#keys[0]);
  }

  remove(): Promise<void> {
    return this.#store.remove(...this.#keys);
  }
}

export class Repository {
  /** The location, as the user has given it. */
  readonly name: string;
  readonly #store: ObjectStore;
  readonly #seal: ObjectSeal;
  readonly #keyPairId: string | null;

  static async open(name: string, settings: StoreSettings, platform: Platform): Promise<Repository> {
    const randomBytes = (length: number) => platform.random.bytes(length);
    const seal = { keys: keyRingOf(settings, platform.disk), loop: platform, randomBytes };
    const store = await openPlainStore(settings, platform, null);
    return new Repository(name, store, { seal, keyPairId: settings.format.keyPairId });
  }

  constructor(
    name: string,
    store: ObjectStore,
    { seal, keyPairId }: { readonly seal: ObjectSeal; readonly keyPairId: string | null },
  ) {
    this.name = name;
    this.#store = store;
    this.#seal = seal;
    this.#keyPairId = keyPairId;
  }

  /** Lists the points, oldest first: all, or those after `earlier`. */
  async points(earlier?: PointTime): Promise<PointName[]> {
    const objects = await this.#store.list(POINTS, earlier && { after: earlier.key });
    const compare = (one: PointTime, other: PointTime) =>
      one.timeMs - other.timeMs || compareTexts(one.key, other.key);
    return objects.flatMap(({ key }) => {
      const [, time, run, checksum] = POINT_NAME.exec(key) ?? [];
      return checksum === undefined ? [] : { key, timeMs: Number(time), run: run!, checksum };
    }).filter((name) => earlier === undefined || compare(name, earlier) > 0).sort(compare);
  }

  /** Like {@link points}, but throws if there is none. */
  async existingPoints(): Promise<PointName[]> {
    const points = await this.points();
    if (points.length === 0) throw new CommandError(`${this.name} has no restore point`);
    return points;
  }

  async readPoint(name: PointName): Promise<Point> {
    const point = JSON.parse(textOf(await this.read(name))!) as Point;
    if (point.format !== POINT_FORMAT) {
      throw new CommandError(
        `${name.key} has format ${point.format}; this release reads format ${POINT_FORMAT}`,
      );
    }
    // A restore names directories after the topics.
    for (const problem of point.topics.flatMap(({ name }) => topicNameProblem(name) ?? [])) {
      throw new CorruptObjectError(name.key, problem);
    }
    return point;
  }

  /**
   * Like {@link readPoint}, but returns an error that concerns only this object. Throws if the object store has an
   * outage.
   */
  tryPoint(name: PointName): Promise<Point | StoreError> {
    return this.readPoint(name).catch((error) => {
      if (error instanceof StoreError && !error.isTransient) return error;
      throw error;
    });
  }

  /** Yields the result of {@link tryPoint} for each name, in order. */
  async *readPoints(names: readonly PointName[]): AsyncGenerator<readonly [PointName, Point | StoreError]> {
    for (let at = 0; at < names.length; at += POINT_READS.atOnce) {
      const some = names.slice(at, at + POINT_READS.atOnce);
      yield* await mapConcurrently(some, async (name) => [name, await this.tryPoint(name)] as const);
    }
  }

  /** Finds the newest point that can be read. Passes over those that were pruned since they were listed. */
  async newestPoint(names: readonly PointName[]): Promise<NewestPoint> {
    const unreadable: StoreError[] = [];
    for (const name of names.toReversed()) {
      const point = await this.tryPoint(name);
      if (!(point instanceof StoreError)) return { newest: { name, point }, unreadable };
      if (!point.isMissing) unreadable.push(point);
    }
    return { newest: null, unreadable };
  }

  /** Throws if only one of this point and a new one would be encrypted, because points share their objects. */
  async #checkEncryption({ key }: PointName): Promise<void> {
    const isEncrypted = isSealed(await this.#store.get(key));
    if (isEncrypted === (this.#keyPairId !== null)) return;
    throw new CommandError(
      `${this.name} holds ${isEncrypted ? "an encrypted" : "an unencrypted"} backup, but encryption is ` +
        `${
          isEncrypted ? "off" : "on"
        } for this run; use the same settings, or choose another directory or prefix`,
    );
  }

  /** Lists the objects with batches, the unfinished ones too: those of one topic, or all. */
  async recordObjects(topicId?: string): Promise<StoredObject[]> {
    const objects = await this.#store.list(
      topicId === undefined ? RECORDS : `${RECORDS}${hexOfUuid(topicId)}/`,
    );
    return objects.filter(({ key }) => PIECE_NAME.test(finishedKeyOf(key)));
  }

  /** Lists the chains of some topics, or of all. */
  async chains(topicIds?: readonly string[]): Promise<Chains> {
    const listed = await Promise.all((topicIds ?? [undefined]).map((id) => this.recordObjects(id)));
    return new Chains(piecesAmong(listed.flat()));
  }

  /** Lists the keys of the reports. */
  async reports(): Promise<Set<string>> {
    const objects = await this.#store.list(REPORTS);
    return new Set(
      objects.filter(({ key, sizeBytes }) => REPORT_NAME.test(key) && sizeBytes === 0).map(({ key }) => key),
    );
  }

  async addReport(key: string): Promise<void> {
    await this.#store.put(key, NO_CONTENT);
  }

  /** Returns null if `backup prune` has never run. */
  async lastPruning(): Promise<PruningNote | null> {
    return (await this.#pruningNotes()).at(-1) ?? null;
  }

  async notePruning({ timeMs, keepMs }: PruningNote): Promise<void> {
    const former = await this.#pruningNotes();
    const key = `${PRUNED}${timeMs}-keep-${keepMs}`;
    await this.#store.put(key, NO_CONTENT);
    await this.remove(former.map((note) => note.key).filter((one) => one !== key));
  }

  async #pruningNotes(): Promise<(PruningNote & { readonly key: string })[]> {
    return (await this.#store.list(PRUNED)).flatMap(({ key, sizeBytes }) => {
      const [, timeMs, keepMs] = PRUNED_NAME.exec(key) ?? [];
      return keepMs === undefined || sizeBytes > 0
        ? []
        : { key, timeMs: Number(timeMs), keepMs: Number(keepMs) };
    }).sort((one, other) => one.timeMs - other.timeMs);
  }

  async markers(): Promise<Marker[]> {
    return (await this.#store.list(RUNS)).flatMap((object) => {
      const [, run, baseMs = 0] = MARKER_NAME.exec(finishedKeyOf(object.key)) ?? [];
      return run === undefined || object.sizeBytes > 0 ? [] : { ...object, run, baseMs: Number(baseMs) };
    });
  }

  /**
   * Reads the object store's clock from an object beside `marker`. Returns null if the object store takes none, as a
   * full disk may.
   */
  async timeNow(marker: Marker): Promise<number | null> {
    const key = `${markerKey(marker)}-0`;
    try {
      await this.#store.put(key, NO_CONTENT);
    } catch (error) {
      if (error instanceof StoreError && !error.isTransient) return null;
      throw error;
    }
    const stored = (await this.markers()).find((one) => one.key === key);
    await this.#store.remove(key);
    return stored?.storedMs ?? null;
  }

  /**
   * Reads an object, and throws {@link StoreError} unless it has the checksum in its name. `into` must have the stored
   * size.
   */
  async read({ key, checksum }: Piece | PointName, into?: Uint8Array): Promise<Uint8Array> {
    const stored = into?.length
      ? await this.#store.get(key, { position: 0, byteLength: into.length }, into)
      : await this.#store.get(key);
    const bytes = await openObject(key, stored, this.#seal).catch((error) => {
      if (error instanceof ChangedContentError) throw new CorruptObjectError(key, error.message);
      throw error instanceof DecodeError ? new StoreError(`read ${key}: ${error.message}`) : error;
    });
    if (checksumOf(bytes) !== checksum) throw new CorruptObjectError(key, "its checksum does not match");
    return bytes;
  }

  /**
   * Like {@link read}, but reads the shorter object with which pruning may have replaced `piece` since it was listed,
   * provided that it has the batches from `startOffset` on.
   */
  async readPiece(
    piece: Piece,
    { startOffset, into }: { readonly startOffset: number; readonly into?: Uint8Array },
  ): Promise<Uint8Array> {
    try {
      return await this.read(piece, into);
    } catch (error) {
      if (!(error instanceof StoreError && error.isMissing)) throw error;
      const listed = await this.#store.list(`${RECORDS}${piece.partition.split("/")[0]}/`);
      const shorter = piecesAmong(listed).find(({ partition, from, to, run }) =>
        partition === piece.partition && to === piece.to && run === piece.run && from > piece.from &&
        from <= startOffset
      );
      if (shorter === undefined) throw error;
      return await this.readPiece(shorter, { startOffset });
    }
  }

  /** Begins a run, and returns the point that it continues. */
  async begin(
    run: string,
    nowMs: number,
  ): Promise<{ readonly marker: RunMarker; readonly base: NewestPoint }> {
    const sinceMs = nowMs - RECENT_MS;
    let names = await this.points({ key: POINTS + sinceMs, timeMs: sinceMs });
    let first = await this.newestPoint(names);
    if (first.newest === null) {
      names = await this.points();
      first = await this.newestPoint(names);
    }
    // Without a readable point, an error other than corruption means that this run has the wrong settings.
    const refusal = first.newest === null &&
      first.unreadable.find((one) => !(one instanceof CorruptObjectError));
    if (first.newest !== null || refusal) await this.#checkEncryption(first.newest?.name ?? names.at(-1)!);
    if (refusal) throw refusal;
    const key = markerKey({ run, baseMs: first.newest?.name.timeMs ?? 0 });
    await this.#store.put(key, NO_CONTENT);
    // Pruning that has not seen the marker may remove the first choice, but only if a later point exists by now.
    const later = await this.newestPoint(await this.points(first.newest?.name));
    return {
      marker: new RunMarker(this.#store, key, this.#seal.loop.clock),
      base: later.newest ? later : first,
    };
  }

  /** Stores consecutive batches of a partition, which `partitionKeyOf` names. */
  async addPiece(
    partition: string,
    { from, to, run, previousRun }: Link,
    parts: readonly Uint8Array[],
  ): Promise<void> {
    const bytes = parts.length === 1 ? parts[0]! : concatenate(parts);
    const name = [partition, from, to, run, previousRun ?? "first", checksumOf(bytes)].join("-");
    await this.#put(`${RECORDS}${name}.log`, bytes);
  }

  /** Completes a run. Throws if pruning has cancelled it, and may have deleted its batches. */
  async addPoint(point: Point, marker: RunMarker): Promise<void> {
    const bytes = encodeUtf8(JSON.stringify(point));
    const key = `${POINTS}${point.timeMs}-${point.run}-${checksumOf(bytes)}.json`;
    if (await marker.exists()) {
      await this.#put(key, bytes);
      // Pruning also removes the marker of a point that has expired, after that point.
      if (await marker.exists() || !await hasObject(this.#store, key)) return;
      await this.#store.remove(key);
    }
    throw new CommandError("another run has cancelled this one, because it had stored nothing for an hour");
  }

  async #put(key: string, bytes: Uint8Array): Promise<void> {
    const keyPairId = this.#keyPairId;
    const content = keyPairId === null ? bytes : await sealObject(key, bytes, { ...this.#seal, keyPairId });
    await this.#store.put(key, contentOf(content));
  }

  async remove(keys: readonly string[]): Promise<void> {
    for (let at = 0; at < keys.length; at += OBJECTS_PER_REMOVAL) {
      await this.#store.remove(...keys.slice(at, at + OBJECTS_PER_REMOVAL));
    }
  }
}
