/** The topics of deployed stream programs. */

/** The topic that stores the deployed stream programs and their status on each broker. */
export const PROGRAMS_TOPIC = "__sluice_streams";
/**
 * The topic for the programs' output. The key is the program's name, and the header "broker" says where the program
 * ran.
 */
export const PROGRAM_LOGS_TOPIC = "__sluice_stream_logs";

/** The header that names the sender of a record, such as "User:alice". The broker sets it when it stores the record. */
export const SENT_BY = "sent-by";
/** The header that the broker sets if the sender has a password in the cluster, and not an external identity. */
export const SENDER_HAS_PASSWORD = "sender-has-password";
