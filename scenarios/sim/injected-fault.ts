// An injected fault as plain data, so that schedules can be generated, shrunk and saved.

/** Thread faults require worker threads; `upgrade` requires a story with `newer` modules. */
export const injectedFaultKinds = [
  'kill',
  'move-kill',
  'upgrade',
  'freeze',
  'split',
  'isolate-leader',
  'ring',
  'bridge',
  'one-way',
  'break',
  'clog',
  'disk-slow',
  'disk-full',
  'disk-failing',
  'wall-clock',
  'thread-kill',
  'thread-freeze',
  'kill-many',
  'stop-many',
  'unreachable-joiner',
] as const

/**
 * Data loss, at most once per run because there are only two copies. `journal-lost` empties the journal or flips a
 * bit in it. `disk-lost` also loses the keys, so the node returns with a new identity under the same name.
 */
export const lossKinds = ['journal-lost', 'disk-lost'] as const

/** Faults of one node that may last until the others have served every entity. */
export const outageKinds = ['disk-full', 'disk-failing', 'unreachable-joiner', 'kill', 'freeze'] as const

/** A node that is slow instead of dead: its syncs take 2 s, it pauses for 2.5 s again and again, it runs a tenth of the time, or its links take seconds. */
export const sickKinds = ['sync-slow', 'pauses', 'saturated', 'slow-link'] as const

/** Faults outside the cluster, which a story carries out while they are in `Arena.troubles`. `lossy` loses replies. */
export const outsideKinds = ['service-slow', 'service-down', 'service-lossy', 'client-lossy'] as const

/** The same for apps with rooms: users read nothing, or lose their sockets without the server noticing. */
export const socketKinds = ['client-stalled', 'client-half-open'] as const

export type InjectedFaultKind =
  | (typeof injectedFaultKinds | typeof lossKinds | typeof outsideKinds | typeof socketKinds)[number]
  | (typeof sickKinds)[number]
  | 'bad-release'
  | 'second-release'

export interface InjectedFault {
  readonly kind: InjectedFaultKind
  /** Relative to cluster startup. */
  readonly atMs: number
  /** Duration. */
  readonly forMs: number
  /** Index of the target node, modulo the node count. */
  readonly whom: number
  /** A second node or a magnitude, depending on the kind. */
  readonly other: number
  /** Whether a partition holds bytes until it heals or resets the streams. With `reset`, a failing disk fails only now and then. */
  readonly flavour: 'drop' | 'reset'
  /** With `journal-lost`: the node crashes this much later, and loses only what it has written meanwhile. @internal */
  readonly rollbackMs?: number
}

export function describeInjectedFault({ kind, atMs, forMs }: InjectedFault): string {
  return `${kind} at ${atMs} ms for ${forMs} ms`
}
