/** The topics of deployed stream programs. */

/** The programs, and their status on each broker. */
export const PROGRAMS_TOPIC = "__sluice_streams";
/** The output of the programs: the key is the name of the program, the header "broker" says where it ran. */
export const PROGRAM_LOGS_TOPIC = "__sluice_stream_logs";

/** The header in which the broker that stores a record notes who has sent it, such as "User:alice". */
export const SENT_BY = "sent-by";
