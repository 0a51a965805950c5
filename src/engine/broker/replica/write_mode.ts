/**
 * Who may append to a partition.
 * - "producers": clients and coordinators. The leader assigns the offsets.
 * - "importer": one feature, which copies batches from another log together with their offsets.
 * - "sealed": the import has ended, but producers may not write yet. The importer only ends its open transactions.
 */
export type WriteMode = typeof FOR_PRODUCERS | ImportMode;

export interface ImportMode {
  readonly kind: "importer" | "sealed";
  /** Tells a producer why the topic is read-only. */
  readonly refusal: string;
  /**
   * Whether the log still lacks records that the state of share groups names. Share groups then do not read the topic,
   * and it is not kept after a deletion.
   */
  readonly isIncomplete: boolean;
}

export const FOR_PRODUCERS = { kind: "producers", refusal: null, isIncomplete: false } as const;
