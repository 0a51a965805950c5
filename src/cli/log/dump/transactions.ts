/** Finds out how the transactions in a partition's segments have ended, from their markers. No broker is needed. */

import type { Long } from "../../../common/core/bytes/long.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { reportingReader } from "../../../engine/log/inspect/corrupt_batches.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { BatchView } from "../../../common/records/batch.ts";
import { readControlKey } from "../../../common/records/control_record.ts";
import { recordsOf } from "../../../common/records/record.ts";

interface Marker {
  readonly offset: number;
  readonly isCommit: boolean;
}

export class Outcomes {
  readonly #disk: Disk;
  readonly #given: readonly string[];
  /** By directory and producer id, in the order of their offsets. */
  readonly #markers = new Map<string, Map<Long, Marker[]>>();

  /** `given` are the paths of the dumped segments. A marker may also be in any other segment of their directories. */
  constructor(disk: Disk, given: readonly string[]) {
    this.#disk = disk;
    this.#given = given;
  }

  /** Returns the state of a batch of the segment at `path`; undefined if readers of committed records get it. */
  async stateOf(path: string, batch: BatchView): Promise<"aborted" | "pending" | undefined> {
    if (!batch.isTransactional || batch.isControl) return undefined;
    const directory = directoryOf(path);
    if (!this.#markers.has(directory)) this.#markers.set(directory, await this.#markersIn(directory));
    const markers = this.#markers.get(directory)!.get(batch.producerId) ?? [];
    const marker =
      markers[partitionPoint(markers.length, (index) => markers[index]!.offset < batch.lastOffset)];
    return marker === undefined ? "pending" : marker.isCommit ? undefined : "aborted";
  }

  async #markersIn(directory: string): Promise<Map<Long, Marker[]>> {
    const markers = new Map<Long, Marker[]>();
    const names = this.#disk.list(directory || ".").map(({ name }) => name).filter((name) =>
      /^\d{20}\.log$/.test(name)
    );
    const given = this.#given.filter((path) => directoryOf(path) === directory);
    for (const path of [...new Set([...names.map((name) => directory + name), ...given])].sort()) {
      const file = this.#disk.open(path, { readOnly: true });
      try {
        // The dump reports the corruption of the segments that it prints.
        const reader = reportingReader(file, { onCorruption: () => {} });
        do {
          while (reader.next()) {
            if (reader.isWhole && reader.batch.isControl) addMarkers(markers, reader.batch);
          }
        } while (await reader.fill());
      } finally {
        file.close();
      }
    }
    return markers;
  }
}

/** Includes the last slash. */
const directoryOf = (path: string) => path.slice(0, path.lastIndexOf("/") + 1);

function addMarkers(markers: Map<Long, Marker[]>, batch: BatchView): void {
  if (!markers.has(batch.producerId)) markers.set(batch.producerId, []);
  try {
    for (const { key, offset } of recordsOf(batch)) {
      markers.get(batch.producerId)!.push({ offset, isCommit: readControlKey(key).type === "Commit" });
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
}
