// Gives cluster spawn options their meaning on a node without a cluster.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { readClusterPlace } from '../../cluster/roots/cluster-place.ts'
import { readPlace } from '../../hosting/thread-placement/place.ts'
import { lookupRef, refAt } from '../../../runtime/messaging/ref.ts'
import type { RemoteChild, RemoteSpawner } from '../../../runtime/contracts/remote-spawner.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { PlaceRequest } from '../../hosting/thread-placement/place.ts'

/**
 * A standalone node stands for every kind and label, but not for another node's name.
 * @throws {Fault} `place-invalid`
 */
export function readStandalonePlace(place: unknown, node: string): PlaceRequest {
  const placement = readClusterPlace(place)
  if (placement === 'anywhere') return 'auto'
  if (placement === undefined || 'near' in placement) return readPlace(place)
  if (!('node' in placement) || placement.node === node) return 'auto'
  throw new Fault(
    'place-invalid',
    `Cannot place an actor on node "${escapeText(placement.node, 60)}": "${node}" is not in a cluster`,
    { hint: "Use 'anywhere', or start the node with the option `cluster`." },
  )
}

export class StandaloneSingletons {
  readonly #instances = new Map<string, Promise<LocalRef>>()
  readonly #exists: (path: string) => boolean

  constructor(exists: (path: string) => boolean) {
    this.#exists = exists
  }

  /** Returns the running or starting singleton at `path`, or spawns it. */
  async get(path: string, spawn: () => Promise<LocalRef>): Promise<LocalRef> {
    const known = this.#instances.get(path)
    if (known !== undefined && this.#exists(path)) return await known
    const instance = spawn()
    const forget = (): void => {
      if (this.#instances.get(path) === instance) this.#instances.delete(path)
    }
    this.#instances.set(path, instance)
    try {
      const ref = await instance
      ref.watch(forget)
      return ref
    } catch (fault) {
      forget()
      throw fault
    }
  }
}

/** Starts placed children as local roots that end with their owner. */
export class StandaloneChildren implements RemoteSpawner {
  readonly #host: Host
  /** The owner of each running child, by path. */
  readonly #owners = new Map<string, string>()

  constructor(host: Host) {
    this.#host = host
  }

  async start({ path, definition, place, options, args }: RemoteChild, owner: string): Promise<void> {
    const host = this.#host
    const ref = refAt(host, path)
    // A killed owner did not stop its previous instance.
    if (this.#owners.get(path) === owner) {
      await new Promise((resolve) => {
        ref.watch(resolve)
        ref.kill()
      })
    }
    // Only the parent decides whether to restart it.
    const rootOptions = { ...options, name: path, place, restart: 'temporary' }
    await host.services?.call({ type: 'spawn', definition, options: rootOptions, args })
    this.#owners.set(path, owner)
    const unwatchOwner = lookupRef(host, owner).watch(() => ref.kill())
    ref.watch(() => {
      this.#owners.delete(path)
      unwatchOwner()
    })
  }
}
