/** Sends records and waits for their offsets. */

import type { ProducerRecord } from "./options.ts";
import type { Producer } from "./producer.ts";

/** Resolves with the offsets of the records when all of them are stored; rejects when one is refused. */
export function storeRecords(
  producer: Producer,
  topic: string,
  records: readonly ProducerRecord[],
): Promise<number[]> {
  return Promise.all(records.map((record) =>
    new Promise<number>((resolve, reject) => {
      producer.send(topic, record, ({ offset, error }) => {
        if (error === null) resolve(offset);
        else reject(error);
      })?.catch(reject);
    })
  ));
}
