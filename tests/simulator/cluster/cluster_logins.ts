/**
 * Logins in a simulated cluster: everybody has a password, and an authorizer decides. The mechanism is PLAIN, because
 * SCRAM salts passwords on threads that a simulation cannot repeat.
 */

import { type ClientLogin, plainLogin } from "../../../src/common/security/sasl/client_login.ts";

/** The users: nodes, which may do everything; clients; and a user whom an ACL excludes. */
export type SimUser = "node" | "client" | "outsider";

const USERS: readonly SimUser[] = ["node", "client", "outsider"];

export function loginOf(user: SimUser): ClientLogin {
  return plainLogin({ user, password: passwordOf(user) });
}

function passwordOf(user: SimUser): string {
  return `${user}'s password`;
}

/** The settings of all nodes. Everybody may use a resource that has no ACLs. */
export const loginSettings: Readonly<Record<string, string | boolean>> = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.mechanism.controller.protocol": "PLAIN",
  "sasl.jaas.config": "org.apache.kafka.common.security.plain.PlainLoginModule required " +
    `username="node" password="${passwordOf("node")}" ` +
    `${USERS.map((user) => `user_${user}="${passwordOf(user)}"`).join(" ")};`,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:node",
  "allow.everyone.if.no.acl.found": true,
};
