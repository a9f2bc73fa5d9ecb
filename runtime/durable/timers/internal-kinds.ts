// Tells Troupe's own records from an app's timers. Both are stored as timers, so that they outlast snapshots and moves,
// and wake their entity. Troupe's own do not count towards the limit of timers, and outlast `forget`.

interface KindRow {
  /** Begins the key. An app's new timer cannot have it, but one that release 0.9.0 has stored can. */
  readonly prefix: string
  /** The handler that such a record may name. Its name otherwise begins with `$`, which no handler's does. */
  readonly handler?: string
}

const internalKinds = {
  transaction: { prefix: '$transaction ' },
  keys: { prefix: '$keys expire 1' },
  letter: { prefix: '$dead 1' },
  connection: { prefix: '$connections 1', handler: 'disconnected' },
} as const

export type InternalKind = keyof typeof internalKinds

const rows = Object.entries<KindRow>(internalKinds) as [InternalKind, KindRow][]

/** Undefined for an app's timer. */
export function internalKindOf({
  key,
  name,
}: {
  readonly key: string
  readonly name: string
}): InternalKind | undefined {
  if (!key.startsWith('$')) return undefined
  const [kind, row] = rows.find(([, { prefix }]) => key.startsWith(prefix)) ?? []
  return name.startsWith('$') || name === row?.handler ? kind : undefined
}

/** The kind for which a key is reserved. A removal has only a key. */
export function reservedKindOf(key: string): InternalKind | undefined {
  return rows.find(([, { prefix }]) => key.startsWith(prefix))?.[0]
}
