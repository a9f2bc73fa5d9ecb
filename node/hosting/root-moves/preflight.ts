// The preflight check of a move: the subtree's size, the definitions it needs, and any obstacle.
import { findCaptureFault, findPinnedFault } from '../../../runtime/migration/capture-validation.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRemoteChildProxy } from '../../../runtime/lifecycle/remote-child-proxy.ts'
import { subtree } from '../../../runtime/migration/quiesce.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'

/** Actors measured; the size of the rest is extrapolated. */
export const weighedActorsMax = 1_000
/** Messages of one mailbox that are measured, likewise. */
const weighedMessagesMax = 100

export interface PreflightReport {
  readonly actors: number
  /** Messages that wait or are stashed. */
  readonly messages: number
  /** Estimated serialized size; 0 if not measured. */
  readonly bytes: number
  /** Distinct `name@version` values in the subtree. */
  readonly definitions: readonly string[]
  /** Whether all of them may live on nodes that are not trusted, and come from there. */
  readonly goesAnywhere: boolean
  /** The paths of those that have a journal. */
  readonly durable: readonly string[]
  /** Why it cannot move; null if no obstacle was found. */
  readonly flaw: FaultRecord | null
}

/** @param isWeighed also measure and validate the data, not just the definitions */
export function preflightOf(root: Cell, { isWeighed }: { readonly isWeighed: boolean }): PreflightReport {
  const cells = subtree(root)
  // Remote child proxies are built into every node.
  const loaded = cells.filter((cell) => !isRemoteChildProxy(cell))
  const definitions = new Set(loaded.map(({ definition: { name, version } }) => `${name}@${version}`))
  const problem = isWeighed ? findCaptureFault(root) : findPinnedFault(root)
  return {
    actors: cells.length,
    messages: cells.reduce((sum, cell) => sum + cell.waiting + (cell.extrasIfAny?.stash?.length ?? 0), 0),
    bytes: isWeighed ? estimateSize(cells) : 0,
    definitions: [...definitions],
    goesAnywhere: loaded.every(({ definition }) => definition.spec.moves === 'anywhere'),
    durable: cells.flatMap((cell) => (cell.definition.isDurable ? [cell.path] : [])),
    flaw: problem?.toJSON() ?? null,
  }
}

function estimateSize(cells: readonly Cell[]): number {
  const encoder = new Encoder()
  const weighed = cells.slice(0, weighedActorsMax)
  const bytes = weighed.reduce((sum, cell) => sum + actorSize(cell, encoder), 0)
  return Math.round((bytes * cells.length) / weighed.length)
}

function actorSize(cell: Cell, encoder: Encoder): number {
  const waiting = cell.mailbox.peek(weighedMessagesMax).map(({ name, payload }) => [name, payload])
  const mail = encodedSize(waiting, encoder)
  const all = waiting.length === 0 ? mail : (mail * cell.waiting) / waiting.length
  return cell.path.length + encodedSize(cell.state, encoder) + encodedSize(cell.args, encoder) + all
}

/** Unserializable values count as 0 bytes. */
function encodedSize(value: unknown, encoder: Encoder): number {
  try {
    encoder.admit(value, 'measure an actor')
    return encoder.admittedBytes + encoder.attachedBytes
  } catch (error) {
    if (Fault.is(error)) return 0
    throw error
  }
}
