/** Users as people write them, and as Kafka's principals: the type, always "User" in just these letters, and the name. */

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
 * What rules may call a user: the principal, or the name alone. Kafka's tools can store the latter, which no login
 * ever has; filters that find both can clean them up.
 */
export function storedNames(user: string): string[] {
  const principal = withType(user);
  return [principal, principal.slice(TYPE.length)];
}
