/** Helper functions for maps. */

interface AnyMap<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/** Returns the value of a key. If the map has none, it first gets the result of `create`. */
export function getOrCreate<Key, Value>(
  map: AnyMap<Key, Value>,
  key: Key,
  create: (key: Key) => NoInfer<Value>,
): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, value = create(key));
  return value;
}

/** Caches the results of a function of an immutable object, for as long as that object is in use. */
export function memoized<Key extends object, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const results = new WeakMap<Key, Value>();
  return (key) => getOrCreate(results, key, compute);
}
