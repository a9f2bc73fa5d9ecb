// Applies the patches of a watched value. What a patch leaves alone keeps its identity, so that views can skip it.
import { setOwn } from '../../runtime/base/own-property.ts'
import type { Patch } from '../features/live-views/json-diff.ts'

/** Does not change `json`. */
export function applyPatch(json: unknown, patch: Patch): unknown {
  switch (patch[0]) {
    case 'set':
      return patch[1]
    case 'leaves':
      return applyLeaves(json, patch[1])
    case 'text': {
      const text = json as string
      return text.slice(0, patch[1]) + patch[2] + text.slice(text.length - patch[3])
    }
    case 'list': {
      const items = json as unknown[]
      return patch[1].flatMap((part) => {
        if (part.length === 1) return part
        const [at, edit] = part
        return typeof edit === 'number' ? items.slice(at, at + edit) : [applyPatch(items[at], edit)]
      })
    }
    case 'fields': {
      const fields = new Map(Object.entries(json as object))
      for (const [key, edit] of patch[1])
        if (edit === null) fields.delete(key)
        else fields.set(key, applyPatch(fields.get(key), edit))
      const patched = {}
      for (const key of patch[2] ?? fields.keys()) setOwn(patched, key, fields.get(key))
      return patched
    }
    default: {
      const entries: [string, unknown][] = Object.entries(json as object)
      for (let at = 0; at < patch.length; at += 2) {
        const [entry, change] = [entries[patch[at] as number] as [string, unknown], patch[at + 1]]
        entry[1] = Array.isArray(change) ? applyPatch(entry[1], change as unknown as Patch) : change
      }
      return Array.isArray(json) ? entries.map(([, member]) => member) : Object.fromEntries(entries)
    }
  }
}

/** @param runs pairs of a count of leaves that stay and a list of new ones, depth first */
function applyLeaves(root: unknown, runs: readonly unknown[]): unknown {
  let [at, skip, taken] = [0, runs[0] as number, 0]
  const visit = (json: unknown): unknown => {
    if (at >= runs.length) return json
    if (typeof json !== 'object' || json === null) {
      if (skip-- > 0) return json
      const run = runs[at + 1] as unknown[]
      const leaf = run[taken++]
      if (taken === run.length) [at, skip, taken] = [at + 2, runs[at + 2] as number, 0]
      return leaf
    }
    const olds = Object.values(json)
    const members = olds.map(visit)
    if (members.every((member, index) => member === olds[index])) return json
    return Array.isArray(json)
      ? members
      : Object.fromEntries(Object.keys(json).map((key, index) => [key, members[index]]))
  }
  return visit(root)
}

/** Returns a decoder of exact JSON that gives the same object for a part that it has decoded before. */
export function sharingDecoder(decodeTagged: (json: unknown) => unknown): (json: unknown) => unknown {
  const decoded = new WeakMap<object, unknown>()
  const decodeNew = (json: object): unknown => {
    if (Array.isArray(json)) return json.map(decode)
    const entries = Object.entries(json)
    if (entries[0]?.[0].startsWith('$') === true) return decodeTagged(json)
    return Object.fromEntries(entries.map(([key, member]) => [key, decode(member)]))
  }
  const decode = (json: unknown): unknown => {
    if (typeof json !== 'object' || json === null) return json
    if (!decoded.has(json)) decoded.set(json, decodeNew(json))
    return decoded.get(json)
  }
  return decode
}
