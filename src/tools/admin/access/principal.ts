/**
 * Converts between user names as people write them and Kafka's principals. A principal has a type, always spelled
 * exactly "User", and a name.
 */

const TYPE = "User:";

/** Returns the principal of a user name: adds the prefix `User:` unless it is already there. */
export function withType(user: string): string {
  return user.startsWith(TYPE) ? user : TYPE + user;
}

/**
 * Removes the prefix `User:` from a principal. The principals "User:" and "User:User:..." are returned unchanged,
 * because {@link withType} could not restore them.
 */
export function withoutType(principal: string): string {
  return principal.replace(/^User:(?!User:|$)/, "");
}

/**
 * Returns both forms in which an ACL may store a user: `User:alice` and `alice`.
 *
 * Kafka's tools can create an ACL for plain `alice`, although it never matches a client. Filters search for both forms,
 * so that such ACLs can be found and removed. `User:User:alice` has only one form: `User:alice` is another user.
 */
export function storedNames(user: string): string[] {
  const principal = withType(user);
  const name = principal.slice(TYPE.length);
  return name.startsWith(TYPE) ? [principal] : [principal, name];
}
