/** Who a node is to the other nodes, and which dynamic configs would lock it out. */

import type { NodeLogins } from "../../engine/broker/broker.ts";
import type { NodeUser } from "../../common/protocol/own/list_connections.ts";
import { ANONYMOUS } from "../../common/security/principal.ts";
import { isPlainUser } from "../../common/security/sasl/plain.ts";
import type { NodeTls } from "../listeners/node_tls.ts";
import type { PortPlans } from "../plans/plan.ts";

const PEERS = ["brokers", "controllers"] as const;

/** Returns the users that this node authenticates as. Omits one whose name only an identity provider knows. */
export function ownUsers(
  plans: PortPlans,
  { logins, tls }: { readonly logins: NodeLogins; readonly tls: Pick<NodeTls, "ownPrincipal"> },
): NodeUser[] {
  return PEERS.flatMap((peers) => {
    const { name: listener, protocol } = plans.peers[peers];
    const login = logins[peers];
    const name = protocol === "PLAINTEXT"
      ? ANONYMOUS.name
      : protocol === "SSL"
      ? tls.ownPrincipal(listener)?.name
      : login?.who?.user;
    if (name === undefined) return [];
    const hasOwnList = login?.mechanism === "PLAIN" &&
      plans.listeners.find((one) => one.name === listener)?.sasl?.plainUsers;
    // Controllers also accept the password in their own configs.
    const needsPassword = peers === "brokers" && login !== null && !hasOwnList;
    const needsAcls = plans.authorizer !== null && !plans.authorizer.superUsers.has(`User:${name}`);
    return [{ name, needsPassword, needsAcls, allowsUnruled: plans.authorizer?.allowsUnruled === true }];
  });
}

/** Returns why the listeners in `proposed` would refuse the credentials of nodes that they now accept, or null. */
export function lockoutProblem(
  proposed: PortPlans,
  { current, logins }: { readonly current: PortPlans; readonly logins: NodeLogins },
): string | null {
  const problemIn = ({ listeners, peers }: PortPlans, kind: (typeof PEERS)[number]) => {
    const { name } = peers[kind];
    const sasl = listeners.find((one) => one.name === name)?.sasl;
    const login = logins[kind];
    if (!sasl || login === null) return null;
    const { mechanism, who } = login;
    if (!sasl.mechanisms.some((one) => one === mechanism)) {
      return `listener ${name} would not offer ${mechanism}`;
    }
    const lacksUser = mechanism === "PLAIN" && who && sasl.plainUsers &&
      !isPlainUser(sasl.plainUsers, who.user, who.password);
    return lacksUser ? `listener ${name} would not accept the password of "${who.user}"` : null;
  };
  const [problem] = PEERS.flatMap((kind) =>
    problemIn(current, kind) === null ? problemIn(proposed, kind) ?? [] : []
  );
  return problem === undefined ? null : `${problem}, with which the nodes authenticate to each other`;
}
