/**
 * Converts between user names as people write them and Kafka's principals. A principal has a type, always spelled
 * exactly "User", and a name.
 */

const TYPE = "User:";

/** The principal of a user, with or without the type in the input. */
export function withType(user: string): string {
  return user.startsWith(TYPE) ? user : TYPE + user;
}

/** Removes the type from a principal, unless the result would be ambiguous. {@link withType} adds the type again. */
export function withoutType(principal: string): string {
  return principal.replace(/^User:(?!User:|$)/, "");
}

/**
 * The names that ACLs may use for a user: the principal and the bare name. Kafka's tools can store a bare name, which
 * never matches a login. Filters search for both forms, so that such ACLs can be removed.
 */
export function storedNames(user: string): string[] {
  const principal = withType(user);
  return [principal, principal.slice(TYPE.length)];
}
