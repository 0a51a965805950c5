/**
 * An immutable map whose versions share all unchanged parts: a hash array mapped trie. Changing an image of ten
 * thousand topics copies only a few small nodes. A series of changes goes through {@link MapEditor}, which copies
 * every node at most once.
 */

const BITS = 5;
const MASK = 31;
/**
 * The bit shift of the hash at the deepest level of the trie. No hash bits are left after that level, so entries that
 * still collide share one node.
 */
const MAX_SHIFT = 30;

type Key = string | number;

/** Identifies the editor that created a trie node. Only that editor may change the node in place. */
type Owner = object | null;

interface Entry<K, V> {
  readonly key: K;
  readonly hash: number;
  readonly value: V;
}

/**
 * An inner node of the trie. It has one slot for each set bit of `bitmap`, in bit order. A slot holds an entry or a
 * deeper node.
 */
class Branch<K, V> {
  readonly owner: Owner;
  bitmap: number;
  slots: Slot<K, V>[];

  constructor(owner: Owner, bitmap: number, slots: Slot<K, V>[]) {
    this.owner = owner;
    this.bitmap = bitmap;
    this.slots = slots;
  }
}

/** A leaf node for entries whose keys have the same hash. It occurs only at the maximum depth. */
class Collision<K, V> {
  readonly entries: readonly Entry<K, V>[];

  constructor(entries: readonly Entry<K, V>[]) {
    this.entries = entries;
  }
}

type Slot<K, V> = Entry<K, V> | Branch<K, V> | Collision<K, V>;

function hashOf(key: Key): number {
  if (typeof key === "number") return Math.imul(key ^ (key >>> 15), 0x85ebca6b) >>> 0;
  let hash = 0x811c9dc5;
  for (let index = 0; index < key.length; index++) {
    hash = Math.imul(hash ^ key.charCodeAt(index), 0x01000193);
  }
  return (hash ^ (hash >>> 15)) >>> 0;
}

function popCount(bits: number): number {
  let rest = bits - ((bits >>> 1) & 0x55555555);
  rest = (rest & 0x33333333) + ((rest >>> 2) & 0x33333333);
  return Math.imul((rest + (rest >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/**
 * An immutable map. The order of iteration is unspecified, but the same for the same content, except among keys with
 * equal hashes.
 */
export class PersistentMap<K extends Key, V> {
  readonly #root: Branch<K, V>;
  readonly size: number;

  /** The constructor is for use in this file only. Other code calls {@link empty} and {@link edit}. */
  constructor(root: Branch<K, V>, size: number) {
    this.#root = root;
    this.size = size;
  }

  static empty<K extends Key, V>(): PersistentMap<K, V> {
    return new PersistentMap<K, V>(new Branch<K, V>(null, 0, []), 0);
  }

  static of<K extends Key, V>(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    const editor = PersistentMap.empty<K, V>().edit();
    for (const [key, value] of entries) editor.set(key, value);
    return editor.build();
  }

  get(key: K): V | undefined {
    return find(this.#root, key)?.value;
  }

  has(key: K): boolean {
    return find(this.#root, key) !== undefined;
  }

  /** A copy of this map with a new or changed entry. */
  with(key: K, value: V): PersistentMap<K, V> {
    return this.edit().set(key, value).build();
  }

  without(key: K): PersistentMap<K, V> {
    return this.edit().delete(key).build();
  }

  /** Returns an editor that applies several changes and then builds a new map. This map stays unchanged. */
  edit(): MapEditor<K, V> {
    return new MapEditor(this, this.#root);
  }

  *entries(): Generator<[K, V]> {
    for (const entry of walk(this.#root)) yield [entry.key, entry.value];
  }

  *keys(): Generator<K> {
    for (const entry of walk(this.#root)) yield entry.key;
  }

  *values(): Generator<V> {
    for (const entry of walk(this.#root)) yield entry.value;
  }

  /**
   * Returns the values that are in only one of two versions of a map. It skips the parts that they share, so its cost
   * depends on the number of changes and not on the size of the map.
   */
  changesSince(older: PersistentMap<K, V>): { removed: V[]; added: V[] } {
    const valuesOnlyIn = (one: PersistentMap<K, V>, other: PersistentMap<K, V>) =>
      [...unshared(one.#root, other.#root)].filter(({ key, value }) => other.get(key) !== value).map((
        { value },
      ) => value);
    return { removed: valuesOnlyIn(older, this), added: valuesOnlyIn(this, older) };
  }

  [Symbol.iterator](): Generator<[K, V]> {
    return this.entries();
  }
}

/** Collects a series of changes to a map. Its `get` already sees these changes. */
class MapEditor<K extends Key, V> {
  #built: PersistentMap<K, V>;
  #changed = false;
  #owner: Owner = {};
  #root: Branch<K, V>;
  #size: number;

  constructor(from: PersistentMap<K, V>, root: Branch<K, V>) {
    this.#built = from;
    this.#root = root;
    this.#size = from.size;
  }

  get(key: K): V | undefined {
    return find(this.#root, key)?.value;
  }

  set(key: K, value: V): this {
    const entry = { key, hash: hashOf(key), value };
    this.#changed = true;
    if (find(this.#root, key) === undefined) this.#size++;
    this.#root = put(this.#root, entry, 0, this.#owner);
    return this;
  }

  delete(key: K): this {
    if (find(this.#root, key) === undefined) return this;
    this.#size--;
    this.#changed = true;
    this.#root = remove(this.#root, key, hashOf(key), 0, this.#owner);
    return this;
  }

  /** Returns an immutable map with all changes so far. Further edits are allowed and do not affect that map. */
  build(): PersistentMap<K, V> {
    if (!this.#changed) return this.#built;
    this.#changed = false;
    this.#owner = {};
    this.#built = new PersistentMap(this.#root, this.#size);
    return this.#built;
  }
}

function find<K extends Key, V>(root: Branch<K, V>, key: K): Entry<K, V> | undefined {
  const hash = hashOf(key);
  let node = root;
  for (let shift = 0;; shift += BITS) {
    const bit = bitAt(hash, shift);
    if ((node.bitmap & bit) === 0) return undefined;
    const slot = node.slots[popCount(node.bitmap & (bit - 1))]!;
    if (slot instanceof Branch) node = slot;
    else if (slot instanceof Collision) return slot.entries.find((entry) => entry.key === key);
    else return slot.key === key ? slot : undefined;
  }
}

function bitAt(hash: number, shift: number): number {
  return 1 << ((hash >>> shift) & MASK);
}

/** Returns the node itself if `owner` owns it, otherwise a copy. */
function own<K, V>(node: Branch<K, V>, owner: Owner): Branch<K, V> {
  return node.owner === owner ? node : new Branch(owner, node.bitmap, node.slots.slice());
}

function put<K extends Key, V>(
  node: Branch<K, V>,
  entry: Entry<K, V>,
  shift: number,
  owner: Owner,
): Branch<K, V> {
  const bit = bitAt(entry.hash, shift);
  const at = popCount(node.bitmap & (bit - 1));
  const mine = own(node, owner);
  if ((node.bitmap & bit) === 0) {
    mine.bitmap |= bit;
    mine.slots.splice(at, 0, entry);
    return mine;
  }
  const slot = mine.slots[at]!;
  if (slot instanceof Branch) mine.slots[at] = put(slot, entry, shift + BITS, owner);
  else if (slot instanceof Collision) {
    mine.slots[at] = new Collision([...slot.entries.filter((other) => other.key !== entry.key), entry]);
  } else mine.slots[at] = slot.key === entry.key ? entry : split(slot, entry, shift + BITS, owner);
  return mine;
}

/** Creates a node for two entries that collide in one slot. */
function split<K extends Key, V>(
  first: Entry<K, V>,
  second: Entry<K, V>,
  shift: number,
  owner: Owner,
): Slot<K, V> {
  if (shift > MAX_SHIFT) return new Collision([first, second]);
  return put(put(new Branch<K, V>(owner, 0, []), first, shift, owner), second, shift, owner);
}

/** Removes an existing key. */
function remove<K extends Key, V>(
  node: Branch<K, V>,
  key: K,
  hash: number,
  shift: number,
  owner: Owner,
): Branch<K, V> {
  const bit = bitAt(hash, shift);
  const at = popCount(node.bitmap & (bit - 1));
  const mine = own(node, owner);
  const rest = without(mine.slots[at]!, key, hash, shift, owner);
  if (rest === null) {
    mine.bitmap &= ~bit;
    mine.slots.splice(at, 1);
  } else mine.slots[at] = rest;
  return mine;
}

/**
 * Returns the content of a slot after removing `key`. Returns null if nothing is left. A single remaining entry is
 * returned directly, not wrapped in a node.
 */
function without<K extends Key, V>(
  slot: Slot<K, V>,
  key: K,
  hash: number,
  shift: number,
  owner: Owner,
): Slot<K, V> | null {
  if (slot instanceof Branch) {
    const deeper = remove(slot, key, hash, shift + BITS, owner);
    const only = deeper.slots.length === 1 ? deeper.slots[0]! : undefined;
    return only === undefined || only instanceof Branch || only instanceof Collision ? deeper : only;
  }
  if (!(slot instanceof Collision)) return null;
  const entries = slot.entries.filter((entry) => entry.key !== key);
  return entries.length === 1 ? entries[0]! : new Collision(entries);
}

/** Yields the entries below `slot`, except those in nodes that it shares with the same slot of another trie. */
function* unshared<K, V>(slot: Slot<K, V>, other: Slot<K, V> | undefined): Generator<Entry<K, V>> {
  if (slot === other) return;
  if (slot instanceof Collision) yield* slot.entries;
  else if (!(slot instanceof Branch)) yield slot;
  else if (!(other instanceof Branch)) yield* walk(slot);
  else {
    for (let index = 0; index <= MASK; index++) {
      const child = childAt(slot, 1 << index);
      if (child !== undefined) yield* unshared(child, childAt(other, 1 << index));
    }
  }
}

function childAt<K, V>({ bitmap, slots }: Branch<K, V>, bit: number): Slot<K, V> | undefined {
  return (bitmap & bit) === 0 ? undefined : slots[popCount(bitmap & (bit - 1))];
}

function* walk<K, V>(node: Branch<K, V>): Generator<Entry<K, V>> {
  for (const slot of node.slots) {
    if (slot instanceof Branch) yield* walk(slot);
    else if (slot instanceof Collision) yield* slot.entries;
    else yield slot;
  }
}
