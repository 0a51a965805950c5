/** Decides whether a connection that claims to come from a node of this cluster really does. */

import type { NodeLogins } from "../../engine/broker/broker.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { hasNodeSecret } from "../../common/security/node_secret.ts";
import { ANONYMOUS, type Principal, principalText } from "../../common/security/principal.ts";
import { superUsersOf } from "../../engine/server/access/access.ts";
import type { VerifyNodeClaim } from "../../engine/server/access/node_claim.ts";
import { interBrokerListener } from "./peer_login.ts";

interface VerifierParts {
  readonly config: BrokerConfig;
  readonly logins: NodeLogins;
  image(): MetadataImage;
}

export function nodeClaimVerifier(node: VerifierParts): VerifyNodeClaim {
  return (claim, { listener, principal }) => {
    const { brokers, controllers } = node.image();
    if (claim.kind === "secret") {
      return [...brokers.values(), ...controllers.values()].some((one) =>
        one.incarnationId === claim.incarnationId
      );
    }
    // A name counts only while that broker cannot prove more, as during a migration from Kafka.
    const broker = brokers.get(claim.brokerId as NodeId);
    return broker !== undefined && !hasNodeSecret(broker.incarnationId) &&
      listener === interBrokerListener(node.config) && mayBeNodeUser(node, principal);
  };
}

/** A connection is anonymous until it has authenticated. Without a password, a node does not know its own user name. */
function mayBeNodeUser({ config, logins }: VerifierParts, principal: Principal): boolean {
  const ownUser = logins.brokers?.who?.user;
  return principal === ANONYMOUS || ownUser === undefined || principal.name === ownUser ||
    superUsersOf(config).has(principalText(principal));
}
