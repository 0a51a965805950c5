/** The names of the partition assignors. Kafka clients in other languages use the same names. */

export const assignorNames = ["range", "roundrobin", "cooperative-sticky"] as const;
export type AssignorName = typeof assignorNames[number];
