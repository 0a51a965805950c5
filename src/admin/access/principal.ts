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
 * Removes the prefix `User:` from a principal. Keeps the prefix if the rest is empty or also starts with `User:`, so
 * that {@link withType} can restore the principal.
 */
export function withoutType(principal: string): string {
  return principal.replace(/^User:(?!User:|$)/, "");
}

/**
 * Returns both forms in which an ACL may store a user: `User:alice` and `alice`. Kafka's tools can store an ACL with
 * the second form, although that form never matches a login. Filters search for both forms, so that such ACLs can be
 * removed.
 */
export function storedNames(user: string): string[] {
  const principal = withType(user);
  return [principal, principal.slice(TYPE.length)];
}
