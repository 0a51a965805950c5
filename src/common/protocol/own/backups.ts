/** Sluice's APIs for backups. Everything else that a backup needs is part of Kafka's protocol. */

import { api, array, bool, bytes, int16, int32, int64, int8, message, string, uuid } from "../schema.ts";

const restoreRecordsRequest = message("RestoreRecordsRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    topicId: uuid("0+"),
    partition: int32("0+"),
    /** The offset at which the log begins. */
    startOffset: int64("0+"),
    /** The log must reach this offset already. */
    offset: int64("0+"),
    /** Batches with their offsets. Those that the log already has are skipped, so the request can be repeated. */
    records: bytes("0+"),
    /** Whether the response waits until the leader has synced its log. */
    isLast: bool("0+"),
  },
});

const restoreRecordsResponse = message("RestoreRecordsResponse", {
  versions: "0",
  flexible: "0+",
  fields: { errorCode: int16("0+") },
});

/** RestoreRecords (1040) appends to a topic that has `restore.running=true`. */
export const restoreRecords = api(1040, "RestoreRecords", restoreRecordsRequest, restoreRecordsResponse);

const exportCredentialsRequest = message("ExportCredentialsRequest", {
  versions: "0",
  flexible: "0+",
  fields: {},
});

const exportCredentialsResponse = message("ExportCredentialsResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
    credentials: array("0+", {
      name: string("0+"),
      mechanism: int8("0+"),
      iterations: int32("0+"),
      salt: bytes("0+"),
      storedKey: bytes("0+"),
      serverKey: bytes("0+"),
    }),
  },
});

/** ExportCredentials (1041) returns the salted password hashes of all SCRAM users. */
export const exportCredentials = api(
  1041,
  "ExportCredentials",
  exportCredentialsRequest,
  exportCredentialsResponse,
);
