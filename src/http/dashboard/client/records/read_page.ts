/** Reads records of a partition over the REST interface. */

import { ApiError, path, request } from "../api.ts";
import type { RecordPage } from "./scan.ts";
import { type AnsweredRecord, type ReadAs, storedRecord } from "./stored_record.ts";

const UNPROCESSABLE = 422;

/** A page; where the partition does not reach to an offset, what there is from its beginning, or nothing. */
export async function readPage(
  topic: string,
  partition: number,
  position: string,
  { limit, readAs }: { readonly limit: number; readonly readAs: ReadAs },
): Promise<RecordPage> {
  const read = async (offset: string) => {
    const query = new URLSearchParams({ offset, limit: String(limit), ...readAs });
    const address = `${path("topics", topic, "partitions", partition)}/consume?${query}`;
    const page = await request<RecordPage & { readonly records: readonly AnsweredRecord[] }>("GET", address);
    return { ...page, records: page.records.map(storedRecord) };
  };
  try {
    return await read(position);
  } catch (error) {
    const isOutside = error instanceof ApiError && error.status === UNPROCESSABLE && /^\d+$/.test(position);
    if (!isOutside) throw error;
    const bounds = await read("latest");
    return Number(position) < bounds.startOffset ? await read(String(bounds.startOffset)) : bounds;
  }
}
