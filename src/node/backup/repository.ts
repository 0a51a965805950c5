/**
 * The objects of a backup in a directory or a bucket.
 *
 * No object is ever changed. A run stores its new batches, and then its point, so a point exists only once it is
 * complete. The name of each object has the checksum of its content. The name of an object with batches also has the
 * run that stored the object before it, so the objects of a partition form a chain that leads back from a point. Runs
 * at the same time only make the chain branch. Objects with other names belong to other programs, and are never removed.
 */

import { concatenate, encodeUtf8, textOf } from "../../common/core/bytes/bytes.ts";
import { hexOfUuid } from "../../common/core/bytes/uuid.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { topicNameProblem } from "../../common/core/topic_names.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { crc32c } from "../../common/records/checksums/crc32c.ts";
import {
  isSealed,
  type ObjectSeal,
  openObject,
  sealObject,
} from "../../engine/tier/encoding/sealed_object.ts";
import {
  contentOf,
  CorruptObjectError,
  finishedKeyOf,
  OBJECTS_PER_REMOVAL,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "../../engine/tier/store/object_store.ts";
import { keyRingOf, openPlainStore, type StoreSettings } from "../../engine/tier/store/open_store.ts";
import { type Point, POINT_FORMAT, type SavedTopic } from "./point.ts";

const POINTS = "points/";
const RECORDS = "records/";
/** A run has an empty object here while it works, which keeps {@link Repository.prune} from its batches. */
const RUNS = "runs/";
const POINT_NAME = /^points\/(\d+)-[0-9a-f]{12}-([0-9a-f]{8})\.json$/;
const RUN_NAME = /^runs\/[0-9a-f]{12}$/;
const PIECE_NAME =
  /^(records\/[0-9a-f]{32}\/\d+)-(\d+)-(\d+)-([0-9a-f]+)-([0-9a-f]+|first)-([0-9a-f]{8})\.log$/;
/** A run that has stored nothing for this long is cancelled by a pruning run, because it was probably killed. */
const ABANDONED_MS = 3_600_000;

export interface PointName {
  readonly key: string;
  readonly timeMs: number;
  readonly checksum: string;
}

/** The place of an object with batches in its chain. It covers the offsets from `from` up to, but without, `to`. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly run: string;
  /** The run that stored the object which ends at `from`; null at the beginning of a chain. */
  readonly previousRun: string | null;
}

/** An object with batches. */
export interface Piece extends Link, StoredObject {
  readonly checksum: string;
}

/** Pieces by {@link linkKey}. */
export type Pieces = ReadonlyMap<string, Piece>;

const checksumOf = (bytes: Uint8Array) => crc32c(bytes).toString(16).padStart(8, "0");
const linkKey = (partitionPrefix: string, to: number, run: string) => `${partitionPrefix} ${to} ${run}`;

const folderOf = (topicId: string) => `${RECORDS}${hexOfUuid(topicId)}/`;

function piecesAmong(objects: readonly StoredObject[]): Pieces {
  return new Map(objects.flatMap((object) => {
    const [, prefix, from, to, run, previous, checksum] = PIECE_NAME.exec(object.key) ?? [];
    if (prefix === undefined) return [];
    const link = {
      from: Number(from),
      to: Number(to),
      run: run!,
      previousRun: previous === "first" ? null : previous!,
    };
    return [[linkKey(prefix, link.to, link.run), { ...object, ...link, checksum: checksum! }]];
  }));
}

/** Returns the pieces that hold a partition of a point, oldest first. Throws {@link StoreError} if one is missing. */
export function chainOf(pieces: Pieces, topic: SavedTopic, index: number): Piece[] {
  const { startOffset, endOffset, run } = topic.partitions[index]!;
  const prefix = folderOf(topic.id) + index;
  const chain: Piece[] = [];
  for (let [to, by] = [endOffset, run]; to > startOffset;) {
    const piece = by === null ? undefined : pieces.get(linkKey(prefix, to, by));
    if (piece === undefined || piece.from >= to) {
      const message = `the object with the records of ${topic.name}-${index} before offset ${to} is missing`;
      throw new StoreError(message, { isMissing: true });
    }
    chain.push(piece);
    [to, by] = [piece.from, piece.previousRun];
  }
  return chain.reverse();
}

export function hasChain(pieces: Pieces, topic: SavedTopic, index: number): boolean {
  try {
    chainOf(pieces, topic, index);
    return true;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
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

  /** Lists the points, oldest first. */
  async points(): Promise<PointName[]> {
    return (await this.#store.list(POINTS)).flatMap(({ key }) => {
      const [, time, checksum] = POINT_NAME.exec(key) ?? [];
      return checksum === undefined ? [] : { key, timeMs: Number(time), checksum };
    }).sort((one, other) => one.timeMs - other.timeMs);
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

  /** Throws if only one of this point and a new one would be encrypted, because points share their objects. */
  async checkEncryption({ key }: PointName): Promise<void> {
    const isEncrypted = isSealed(await this.#store.get(key));
    if (isEncrypted === (this.#keyPairId !== null)) return;
    throw new CommandError(
      `${this.name} holds ${isEncrypted ? "an encrypted" : "an unencrypted"} backup, but encryption is ` +
        `${
          isEncrypted ? "off" : "on"
        } for this run; use the same settings, or choose another directory or prefix`,
    );
  }

  /** Lists the objects with batches: those of one topic, or all. */
  async pieces(topicId?: string): Promise<Pieces> {
    return piecesAmong(await this.#store.list(topicId === undefined ? RECORDS : folderOf(topicId)));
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
      throw error instanceof DecodeError ? new StoreError(`read ${key}: ${error.message}`) : error;
    });
    if (checksumOf(bytes) !== checksum) throw new CorruptObjectError(key, "its checksum does not match");
    return bytes;
  }

  async begin(run: string): Promise<void> {
    await this.#store.put(RUNS + run, contentOf(new Uint8Array(0)));
  }

  /** Stores consecutive batches of a partition. */
  async addPiece(
    { topicId, partition }: { readonly topicId: string; readonly partition: number },
    { from, to, run, previousRun }: Link,
    parts: readonly Uint8Array[],
  ): Promise<void> {
    const bytes = parts.length === 1 ? parts[0]! : concatenate(parts);
    const name = [partition, from, to, run, previousRun ?? "first", checksumOf(bytes)].join("-");
    await this.#put(`${folderOf(topicId)}${name}.log`, bytes);
  }

  /** Completes a run. Throws if a pruning run has cancelled it, and may have deleted its batches. */
  async addPoint(point: Point): Promise<void> {
    const bytes = encodeUtf8(JSON.stringify(point));
    const key = `${POINTS}${point.timeMs}-${point.run}-${checksumOf(bytes)}.json`;
    const isRunning = async () => (await this.#store.list(RUNS)).some(({ key }) => key === RUNS + point.run);
    if (await isRunning()) {
      await this.#put(key, bytes);
      if (await isRunning()) return;
      await this.#store.remove(key);
    }
    throw new CommandError("another run has cancelled this one, because it had stored nothing for an hour");
  }

  async end(run: string): Promise<void> {
    await this.#store.remove(RUNS + run);
  }

  /**
   * Removes the points from before `beforeMs`, except the newest one, and then the objects that no point needs. Those
   * stay for the next call while another run is working. Resolves with the number of removed points.
   */
  async prune(beforeMs: number): Promise<number> {
    const names = await this.points();
    const expired = names.slice(0, -1).filter(({ timeMs }) => timeMs < beforeMs);
    if (expired.length === 0) return 0;
    await this.#remove(expired.map(({ key }) => key));
    // The order matters. A run that is not listed below has either stored its point, or none of the listed objects.
    const objects = (await this.#store.list(RECORDS)).filter(({ key }) =>
      PIECE_NAME.test(finishedKeyOf(key))
    );
    const pieces = piecesAmong(objects);
    if (!await this.#cancelAbandonedRuns(pieces)) return expired.length;
    const unneeded = new Set(objects.map(({ key }) => key));
    const kept = await this.points();
    // A point that has been added since may continue chains whose ends were not listed.
    const known = new Set(names.map(({ key }) => key));
    if (kept.some(({ key }) => !known.has(key))) return expired.length;
    for (const name of kept) {
      for (const topic of (await this.readPoint(name)).topics) {
        for (const index of topic.partitions.keys()) {
          for (const { key } of chainOf(pieces, topic, index)) unneeded.delete(key);
        }
      }
    }
    await this.#remove([...unneeded]);
    return expired.length;
  }

  /** Returns false if a run is still working. All times are those of the store. */
  async #cancelAbandonedRuns(pieces: Pieces): Promise<boolean> {
    const runs = (await this.#store.list(RUNS)).filter(({ key, sizeBytes }) =>
      RUN_NAME.test(finishedKeyOf(key)) && sizeBytes === 0
    );
    if (runs.length === 0) return true;
    const nowMs = (await this.#store.list(POINTS)).filter(({ key }) => POINT_NAME.test(key)).reduce(
      (newest, one) => Math.max(newest, one.storedMs),
      0,
    );
    const isRecent = ({ storedMs }: StoredObject) => storedMs > nowMs - ABANDONED_MS;
    const working = new Set([...pieces.values()].filter(isRecent).map(({ run }) => RUNS + run));
    if (runs.some((run) => isRecent(run) || working.has(run.key))) return false;
    await this.#remove(runs.map(({ key }) => key));
    return true;
  }

  async #put(key: string, bytes: Uint8Array): Promise<void> {
    const keyPairId = this.#keyPairId;
    const content = keyPairId === null ? bytes : await sealObject(key, bytes, { ...this.#seal, keyPairId });
    await this.#store.put(key, contentOf(content));
  }

  async #remove(keys: readonly string[]): Promise<void> {
    for (let at = 0; at < keys.length; at += OBJECTS_PER_REMOVAL) {
      await this.#store.remove(...keys.slice(at, at + OBJECTS_PER_REMOVAL));
    }
  }
}
