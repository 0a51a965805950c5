/** The topics of deployed stream applications. */

export { APPLICATIONS_TOPIC } from "../../core/topic_names.ts";
/**
 * The topic for the applications' log output. The key is the application's name, and the header "broker" says where it
 * ran.
 */
export const APPLICATION_LOGS_TOPIC = "__sluice_stream_logs";

/** The header that names the sender of a record, such as "User:alice". The broker sets it when it stores the record. */
export const SENT_BY = "sent-by";
/** The header that the broker sets if the sender has a password in the cluster, and not an external identity. */
export const SENDER_HAS_PASSWORD = "sender-has-password";
