/** The reference sections of the help page of `sluice produce`. */

import type { Details } from "../command.ts";
import { message } from "../shared/values/options.ts";

export const details: Details = {
  "Edited exports": [
    message`To change a value, edit the first of decodedValue, valueBase64 and value that the line has. The other forms are read-only: produce and REST refuse the line if one of them was edited, or if no schema can encode the edit. They also refuse a decodedValue that was added to an undecoded export of a record with a schema. Keys and header values follow the same rule. Keep offset, keyChecksum and valueChecksum in your filter, because the check relies on them.  To replace a value, remove its other fields. A line is also refused if your filter has rounded a stored number.`,
    message`Binary data is in keyBase64 and valueBase64, and value is then a placeholder. A line is refused if a filter has removed valueBase64 or put the placeholder into other text. Only a tombstone has a null value.`,
    message`An rpk line without value is a tombstone. A line of rpk or kcat is refused if it contains U+FFFD, because rpk and jq print that character in place of binary data.`,
  ],
  "CSV cells": [
    message`With a schema, an empty cell whose type has no empty value is null where the field allows it, and is otherwise left out. A row with an empty key cell has no key, so a compacted topic refuses it. Write dates and times with separators, as in 2026-01-31; 20260131 is refused as ambiguous. Column options ignore letter case if only one column matches. A first line such as Excel's sep=; sets the delimiter.`,
  ],
  "Choice of the partitioner": [
    message`Without --partitioner, the topic config key.partitioner applies. Without that, a partitioner applies if it matches every key in a sample of the topic, with the current partition count, and the chance of a coincidence is below 1 in 1,000. Next comes the partitioner in the keyHash of an exported record, and finally Java's, with a warning if a sampled key contradicts it. The command needs DESCRIBE_CONFIGS to see the config and READ to sample the keys, and warns if it can use neither.`,
  ],
  "Records without keyHash": [
    message`An exported record without keyHash keeps its partition. If the topic already has keys, and its partitioner puts the key elsewhere, the record is refused until you pass --partitioner. So is a record of kcat or rpk whose key no partitioner maps to its partition. A topic with key.partitioner=custom refuses a keyed record that has neither a partition nor --partitioner.`,
  ],
  "Imports into a compacted topic": [
    message`If records with the same key come from different partitions, the command ensures that the newest comes last, and may omit older ones. REST writes the older records of a request first. Other topics get all records in the order of the input, so create the copy of a compacted topic with cleanup.policy=compact. If no single partitioner fits the keys of the topic, a tombstone is written to every partition.`,
  ],
};
