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
 * Removes the prefix `User:` from a principal. Keeps the prefix if the remaining name is empty or itself starts with
 * `User:`. In these cases {@link withType} could not reverse the removal.
 */
export function withoutType(principal: string): string {
  return principal.replace(/^User:(?!User:|$)/, "");
}

/**
 * Returns both forms in which an ACL may store a user: `User:alice` and `alice`. An ACL with the second form never
 * matches a client, but Kafka's tools can create it. Filters search for both forms, so that such useless ACLs can be
 * found and removed.
 */
export function storedNames(user: string): string[] {
  const principal = withType(user);
  return [principal, principal.slice(TYPE.length)];
}
