/** A valid input for each admin operation without a REST route, for a topic and a group that are called "sample". */

import type { AnyOperation } from "../../../src/tools/admin/operation.ts";
import { isOptional, type Shape, struct } from "../../../src/tools/admin/schema.ts";

/** The required fields of the operations that have no route. */
const place = { topic: "sample", partition: 0 };
const FIELDS: Readonly<Record<string, unknown>> = {
  "topics": ["sample"],
  "createTopics.topics": ["new"],
  "acceptLoss.partitions": [place],
  "partitions": [{ ...place, replicas: [2] }],
  "moves": [{ ...place, brokerId: 1, directory: "/nowhere" }],
  "offsets": [{ ...place, group: "sample", offset: 1, metadata: "" }],
  "group": "sample",
  "to": "new",
  "type": "preferred",
  "broker": 2,
  "node": 2,
  "level": "debug",
  "owner": "User:admin",
};

export function sampleInputOf(operation: AnyOperation) {
  const required = Object.entries(operation.input as Shape).filter(([, schema]) => !isOptional(schema));
  return struct(operation.input).read(
    Object.fromEntries(
      required.map(([field]) => [field, FIELDS[`${operation.name}.${field}`] ?? FIELDS[field]]),
    ),
  );
}
