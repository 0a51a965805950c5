/**
 * Watches the metadata, and closes a user's SASL connections when the user's last SCRAM credential is deleted. Kafka
 * leaves them open until their clients authenticate again. A connection on which one user impersonates another closes
 * with either of them.
 */

import type { MetadataImage } from "../../common/metadata/image.ts";
import { hasScramCredential } from "../../common/metadata/users.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import { type Principal, principalText } from "../../common/security/principal.ts";
import type { Server } from "../../engine/server/server.ts";
import type { NodeContext } from "../node_context.ts";

function deletedUsers(before: MetadataImage, after: MetadataImage): Set<string> {
  const { removed } = after.scramCredentials.changesSince(before.scramCredentials);
  return new Set(removed.map(({ name }) => name).filter((name) => !hasScramCredential(after, name)));
}

export function closeRevokedConnections(
  { logins }: NodeContext,
  quorum: MetadataQuorum,
  servers: readonly Server[],
): void {
  let previous = quorum.image;
  quorum.onImage((image) => {
    const before = previous;
    previous = image;
    if (image.scramCredentials === before.scramCredentials) return;
    const deleted = deletedUsers(before, image);
    // If the nodes' own user is deleted by mistake, they must stay connected, so that it can be created again.
    if (image.brokers.size > 1) deleted.delete(logins.brokers?.who?.user ?? "");
    if (deleted.size === 0) return;
    // A deleted user may have created tokens for others. Clients with another token of those owners reconnect.
    const owners = new Set(
      image.delegationTokens.changesSince(before.delegationTokens).removed.map(({ owner }) => owner),
    );
    const isRevoked = (user: Principal) =>
      deleted.has(user.name) || (user.isByToken === true && owners.has(principalText(user)));
    for (const connection of servers.flatMap((server) => [...server.connections])) {
      const { principal, gate } = connection;
      // The name in a client certificate is not a SCRAM user.
      const authenticated = gate === null ? [] : [principal.via ?? principal];
      const impersonated = principal.via === undefined ? [] : [principal];
      if ([...authenticated, ...impersonated].some(isRevoked)) connection.drain();
    }
  });
}
