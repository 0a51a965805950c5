/**
 * Converts between users as people write them and Kafka's principals: the type, always spelled exactly "User", and the
 * name.
 */

const TYPE = "User:";

/** The principal of a user, with or without the type in the input. */
export function withType(user: string): string {
  return user.startsWith(TYPE) ? user : TYPE + user;
}

/** The short form of a principal for {@link withType}: without the type, unless the rest would be ambiguous. */
export function withoutType(principal: string): string {
  return principal.replace(/^User:(?!User:|$)/, "");
}

/**
 * The names that ACLs may use for a user: the principal, or the bare name. Kafka's tools can store a bare name, which
 * never matches a login; filters that find both forms can remove such ACLs.
 */
export function storedNames(user: string): string[] {
  const principal = withType(user);
  return [principal, principal.slice(TYPE.length)];
}
