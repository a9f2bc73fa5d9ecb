// Parses the cluster forms of the `place` spawn option.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ClusterPlacement } from '../../../runtime/cluster/placement/place-on.ts'
import type { NodeKind } from '../../../runtime/contracts/transport.ts'

/** Maximum characters of an invalid value shown in the fault. */
const shownMax = 60
const kinds: ReadonlySet<unknown> = new Set<NodeKind>(['initial', 'trusted', 'local', 'proxy'])

/**
 * Returns the node placement, or undefined if `value` selects a local thread.
 * @throws {Fault} `place-invalid`
 */
export function readClusterPlace(value: unknown): ClusterPlacement | undefined {
  if (value === 'anywhere') return value
  if (typeof value !== 'object' || value === null) return undefined
  const { node, kind, label, near } = value as Record<string, unknown>
  const given = [node, kind, label, near].filter((one) => one !== undefined)
  if (given.length === 0) return undefined
  if (given.length === 1) {
    if (typeof node === 'string') return { node }
    if (typeof label === 'string') return { label }
    if (kinds.has(kind)) return { kind: kind as NodeKind }
    const { path } = Object(near) as { readonly path?: unknown }
    if (typeof path === 'string') return { near: path }
  }
  const text = escapeText(JSON.stringify(value) ?? typeof value, shownMax)
  throw new Fault('place-invalid', `Cannot place an actor at ${text}: there is no such place`, {
    hint: "Use 'anywhere', { node: name }, { kind }, { label } or { near: ref }.",
  })
}
