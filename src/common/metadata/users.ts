/** The users of a cluster. A user exists as long as it has a SCRAM credential. */

import { type MetadataImage, scramKey } from "./image.ts";

/** The numbers of SCRAM-SHA-256 and SCRAM-SHA-512 in metadata records (KIP-554). */
const MECHANISMS = [1, 2];

/** The numbers of the SCRAM mechanisms for which a user has a credential. */
export function scramMechanismsOf(
  { scramCredentials }: Pick<MetadataImage, "scramCredentials">,
  user: string,
): number[] {
  return MECHANISMS.filter((type) => scramCredentials.get(scramKey(user, type)) !== undefined);
}

export function hasScramCredential(image: Pick<MetadataImage, "scramCredentials">, user: string): boolean {
  return scramMechanismsOf(image, user).length > 0;
}
