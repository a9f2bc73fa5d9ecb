// Keeps every entry of a Map whose keys include two refs to one path. A thread has one ref for each path, but a stored
// state may date from a release that had several.
import { LocalRef } from './ref.ts'
import type { Host } from '../cell/cell.ts'

const warned = new WeakSet<Host>()

/** Returns the key to add to a Map that is being decoded: a separate ref if the Map already has this ref. */
export function unusedKey(map: ReadonlyMap<unknown, unknown>, key: unknown): unknown {
  if (!(key instanceof LocalRef) || !map.has(key)) return key
  const { host, path } = key
  if (!warned.has(host)) {
    warned.add(host)
    const message = `A Map has several entries for refs to "${path}". All are kept, but a lookup finds only the first. Merge them in an upgrade.`
    host.events.log('warn', { path }, message)
  }
  return new LocalRef(host, undefined, path)
}
