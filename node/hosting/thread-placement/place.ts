// Pure policy that chooses the thread for a new root.
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { clampLoad } from '../../../runtime/cluster/placement/spread.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'

/** Maximum characters of an invalid value quoted in a fault. */
const shownMax = 60
/** Weight of full utilization relative to an average root count. */
const busyWeight = 2

/**
 * Where to spawn a root: `auto` the least loaded thread · `main` the I/O thread · `thread` by number, 0 is main ·
 * `near` the current thread of another actor · `dedicated` a new thread of its own.
 */
export type Place =
  | 'auto'
  | 'main'
  | 'dedicated'
  | { readonly thread: number }
  | { readonly near: Pick<Ref, 'path'> }

/** A `Place` with the ref reduced to its path. */
export type PlaceRequest =
  | 'auto'
  | 'main'
  | 'dedicated'
  | { readonly thread: number }
  | { readonly near: string }

/** `lost` is being replaced, in the same slot. */
export type ThreadStatus = 'up' | 'starting' | 'lost' | 'dedicated' | 'quarantine'

/** A worker thread as placement sees it. */
export interface ThreadFacts {
  /** From 1 up; stays with its replacement. */
  readonly slot: number
  readonly status: ThreadStatus
  readonly roots: number
  /** Recent utilization, from 0 to 1. */
  readonly loadShare: number
}

/** An existing root whose path is a prefix or an extension of the new root's. */
export interface ColocatedRoot {
  readonly path: string
  readonly slot: number
}

export interface PlaceFacts {
  /** The new root's path. */
  readonly path: string
  /** Whether the worker threads have loaded its definition. */
  readonly isHosted: boolean
  /** All worker threads; none if the node was started without. */
  readonly threads: readonly ThreadFacts[]
  readonly kin: readonly ColocatedRoot[]
  /** Slot of the `near` actor; undefined if it does not exist. */
  readonly nearSlot?: number | undefined
}

/** `why` is a one-line explanation without a full stop. */
export type Placement =
  | { readonly slot: number; readonly why: string }
  | { readonly start: 'dedicated'; readonly why: string }

/**
 * Chooses a thread. Roots with nested paths must share one, because a child of one could take the other's name. An
 * explicit request is honoured or rejected, except that `dedicated` means the main thread on a node without
 * workers.
 * @returns a fault instead of a place: `place-split` `place-invalid` `thread-unknown` `actor-unknown`
 */
export function place(request: PlaceRequest, facts: PlaceFacts): Placement | Fault {
  const requested = request === 'auto' ? undefined : requestedPlace(request, facts)
  if (Fault.is(requested)) return requested
  const kin = facts.kin[0]
  const apart = facts.kin.find(({ slot }) => slot !== kin?.slot)
  if (kin !== undefined && apart !== undefined) return splitFault(facts, `${shown(kin)} and ${shown(apart)}`)
  if (kin !== undefined && kin.slot !== 0 && !facts.isHosted)
    return splitFault(facts, `${shown(kin)}, where its definition is not loaded`)
  if (requested === undefined) return kin === undefined ? leastLoaded(facts) : colocateWith(kin)
  if (kin === undefined) return requested
  if ('slot' in requested && requested.slot === kin.slot) return requested
  return splitFault(facts, `${shown(kin)}, but ${requested.why}`)
}

/** Reads the option `place`. @throws {Fault} `place-invalid` */
export function readPlace(value: unknown): PlaceRequest {
  if (value === undefined || value === 'auto') return 'auto'
  if (value === 'main' || value === 'dedicated') return value
  if (typeof value === 'object' && value !== null) {
    const { thread, near } = value as { readonly thread?: unknown; readonly near?: unknown }
    if (typeof thread === 'number' && Number.isSafeInteger(thread) && thread >= 0 && near === undefined)
      return { thread }
    if (thread === undefined && typeof near === 'object' && near !== null) {
      const { path } = near as { readonly path?: unknown }
      if (typeof path === 'string') return { near: path }
    }
  }
  const text = typeof value === 'string' ? `"${escapeText(value, shownMax)}"` : `a ${typeof value}`
  throw new Fault('place-invalid', `Cannot place an actor at ${text}: there is no such place`, {
    hint: "Use 'auto', 'main', 'dedicated', { thread: number } or { near: ref }.",
  })
}

function requestedPlace(request: Exclude<PlaceRequest, 'auto'>, facts: PlaceFacts): Placement | Fault {
  if (request === 'main') return { slot: 0, why: 'the main thread was asked for' }
  if (request === 'dedicated') return dedicated(facts)
  if ('near' in request) {
    const slot = facts.nearSlot
    if (slot !== undefined)
      return hosted(slot, `"${request.near}" lives in ${threadText(slot)}, and near it was asked for`, facts)
    return new Fault('actor-unknown', `Cannot place "${facts.path}" near "${request.near}": no such actor`, {
      hint: 'Spawn that one first, or place it elsewhere.',
    })
  }
  const { thread } = request
  const found = facts.threads.find(({ slot }) => slot === thread)
  if (thread !== 0 && found === undefined) return unknown(thread, facts)
  if (found?.status === 'dedicated')
    return new Fault(
      'place-invalid',
      `Cannot place "${facts.path}" in thread ${thread}: it is dedicated to another actor`,
      { hint: 'Choose another thread, or name that actor as `near`.', details: { thread } },
    )
  return hosted(thread, `${threadText(thread)} was asked for`, facts)
}

function dedicated(facts: PlaceFacts): Placement | Fault {
  if (facts.threads.length === 0)
    return { slot: 0, why: 'a thread of its own was asked for, but the node has no threads' }
  return facts.isHosted
    ? { start: 'dedicated', why: 'a thread of its own was asked for' }
    : unhosted(facts, 'in a thread of its own')
}

function hosted(slot: number, why: string, facts: PlaceFacts): Placement | Fault {
  return slot === 0 || facts.isHosted ? { slot, why } : unhosted(facts, `in ${threadText(slot)}`)
}

/** Scores both root count and utilization, because the load of new roots has not been measured yet. */
function leastLoaded(facts: PlaceFacts): Placement {
  const { threads } = facts
  if (threads.length === 0) return { slot: 0, why: 'the node has no threads' }
  if (!facts.isHosted) return { slot: 0, why: 'its definition is not loaded in the threads' }
  const open = ['up', 'starting', 'lost'].map((wanted) => threads.filter(({ status }) => status === wanted))
  const candidates = open.find(({ length }) => length > 0)
  if (candidates === undefined) return { slot: 0, why: 'no shared thread is available' }
  const roots = candidates.reduce((sum, thread) => sum + thread.roots, 0)
  const scored = candidates.map((thread) => ({
    thread,
    score:
      (thread.roots * candidates.length) / (roots + candidates.length) +
      busyWeight * clampLoad(thread.loadShare),
  }))
  const [best] = scored.toSorted((a, b) => a.score - b.score || a.thread.slot - b.thread.slot)
  // There is a candidate, so there is a best one.
  const { slot, roots: count, loadShare } = (best as (typeof scored)[number]).thread
  const percent = Math.round(clampLoad(loadShare) * 100)
  return { slot, why: `${threadText(slot)} has most room: ${rootsText(count)}, ${percent} % busy` }
}

function colocateWith(kin: ColocatedRoot): Placement {
  return { slot: kin.slot, why: `it shares a path with ${shown(kin)}` }
}

function splitFault(facts: PlaceFacts, how: string): Fault {
  return new Fault(
    'place-split',
    `Cannot place "${facts.path}": it shares a path, and so a thread, with ${how}`,
    {
      hint: 'Place it beside one of those roots with place: { near: ref }, or use a different path prefix.',
      details: { kin: facts.kin.map(({ path, slot }) => ({ path, thread: slot })) },
    },
  )
}

function unhosted(facts: PlaceFacts, where: string): Fault {
  return new Fault(
    'place-invalid',
    `Cannot place "${facts.path}" ${where}: its definition is not loaded in the threads`,
    { hint: "Name the definition's module in the option `load`, or place the actor on the main thread." },
  )
}

function unknown(thread: number, facts: PlaceFacts): Fault {
  const slots = facts.threads.map(({ slot }) => slot).toSorted((a, b) => a - b)
  const known = slots.length === 0 ? 'the main thread only' : `0 (main) and ${slots.join(', ')}`
  return new Fault(
    'thread-unknown',
    `Cannot place "${facts.path}" in thread ${thread}: the node has ${known}`,
    { hint: 'Use the number of a thread that the node has, or start it with more threads.' },
  )
}

function shown({ path, slot }: ColocatedRoot): string {
  return `"${path}" in ${threadText(slot)}`
}

/** `the main thread`, `thread 2`. */
export function threadText(slot: number): string {
  return slot === 0 ? 'the main thread' : `thread ${slot}`
}

function rootsText(count: number): string {
  return `${count} root${count === 1 ? '' : 's'}`
}
