/** Readable ids of group members. */

/** Shortens a member id for display: keeps only the first 8 digits of the UUID at its end. */
export function shortMemberId({ memberId }: { readonly memberId: string }): string {
  return memberId.replace(/(-[0-9a-f]{8})-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/, "$1");
}
