// dead: lists and replays dead letters.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { actorUnknown, isUnder } from '../../framework/dispatch/actor-lookup.ts'
import { mayExist } from '../../framework/context.ts'
import { argumentInvalid } from '../../framework/input.ts'
import { idFrom, withThreadId, deadLetterView } from '../../framework/format/dead-letter-view.ts'
import { acrossNodes, count, option, optional, optionOr, path, text } from '../../framework/parameters.ts'
import { listedDefault } from '../../framework/scan.ts'
import { isReplayable } from './replayable.ts'
import { actOnAllStored, actOnStored, addressOf, listStored } from './stored.ts'
import { inMain } from '../../framework/dispatch/routing.ts'
import type { DeadLetter } from '../../../../runtime/messaging/dead-letters.ts'
import type { DeadLetterView } from '../../framework/format/dead-letter-view.ts'
import type { ThreadContext } from '../../framework/context.ts'
import { sumCounts } from '../../../hosting/threads/message-counters.ts'
import { locatedAt } from '../../framework/dispatch/location.ts'
import { defineCommand } from '../../framework/define.ts'
import type { ThreadResult } from '../../framework/dispatch/location.ts'
import type { Routing } from '../../framework/dispatch/routing.ts'
import type { Command } from '../../framework/define.ts'

export interface DeadInput {
  readonly path: string | undefined
  readonly reason: string | undefined
  readonly replay: string | undefined
  readonly limit: number
  readonly node: string | undefined
}

/** Counts of the letters in the journal. Each is absent if it is 0. */
export interface StoredCounts {
  /** Those that match the filters. `kept` includes them. */
  readonly stored?: number
  /** Those that stay stored, because their replay has failed. */
  readonly failed?: number
}

export interface DeadLetterList extends StoredCounts {
  /** The most recent dead letters, oldest first. */
  readonly letters: readonly DeadLetterView[]
  /** Retained dead letters that match the filters. */
  readonly kept: number
  /** Total since the node started. */
  readonly total: number
  readonly reasons: Readonly<Record<string, number>>
  /** Ids of the replayed dead letters. */
  readonly replayed: readonly (number | string)[]
}

export const dead: Command<DeadInput, DeadLetterList> = defineCommand({
  name: 'dead',
  summary: 'List dead letters, or resend them with --replay.',
  details:
    'A refused reliable message is stored until it is replayed, discarded or erased. Its replay takes effect once, and it stays stored if the receiver refuses it again. ' +
    'Any other replayed message is sent as a tell and removed from the list. "all" skips messages whose actor no longer exists ' +
    'and quarantined messages (message-poisoned), which must be replayed by id. A message that its sender repeats by itself, such as an ask with a key or from a workflow, is never replayed. A numeric id refers to this node, or to the one given by --node.',
  risk: 'medium',
  role: 'operate',
  parameters: {
    path: optional(path('only this actor and its descendants')),
    reason: option(text('only dead letters with this reason')),
    replay: option(text('an id from the list, or "all" for every match')),
    limit: optionOr(
      count(`maximum number of rows; default ${listedDefault}`, { min: 1, max: 1_100 }),
      listedDefault,
    ),
    node: acrossNodes('all'),
  },
  examples: ['dead', 'dead clicks --reason handler-failed', 'dead --replay 17', 'dead clicks --replay all'],
  runsIn: 'threads',
  where: placeOf,
  across: {
    unasked: ({ replay }) => (replay === undefined || replay === 'all' ? 'all' : 'own'),
    merge: (parts, { limit }) =>
      mergedDead(
        parts.map(({ data, node }) => ({
          ...data,
          letters: data.letters.map((letter) => locatedAt(letter, node)),
        })),
        limit,
      ),
  },
  view: async () => (await import('./dead.view.ts')).dead,
  async run(input, { local, signal }) {
    const { path: rootPath, reason, replay, limit } = input
    const { deadLetters } = local.runtime.host
    const counts = { total: deadLetters.total, reasons: deadLetters.counts() }
    const fits = deadLetters
      .list()
      .filter((letter) => isUnder(letter.envelope.to.path, rootPath) && isOf(letter, reason))
      .filter(({ envelope }) => envelope.origin?.receipt?.isStored !== true)
    const viewsOf = (letters: readonly DeadLetter[]): DeadLetterView[] =>
      letters.slice(-limit).map((letter) => deadLetterView(local, letter))
    if (replay === undefined) {
      const { letters, count: stored } = await listStored(local, input, limit)
      const all = newest([...letters, ...viewsOf(fits)], limit)
      return { letters: all, kept: fits.length + stored, ...counts, replayed: [], ...storedPart({ stored }) }
    }
    const sent = addressOf(replay) === undefined ? await send(local, replay, fits) : []
    const { ids, failed } = await replayStored(local, replay, input, signal)
    const kept = fits.filter(({ id }) => sent.includes(id))
    const replayed = [...sent, ...ids]
    return { letters: viewsOf(kept), kept: replayed.length, ...counts, replayed, ...storedPart({ failed }) }
  },
})

async function replayStored(
  local: ThreadContext,
  which: string,
  input: DeadInput,
  signal: AbortSignal,
): Promise<{ ids: string[]; failed: number }> {
  if (which === 'all') return await actOnAllStored(local, 'replay', input, signal)
  const address = addressOf(which)
  if (address === undefined) return { ids: [], failed: 0 }
  if (!isUnder(address.path, input.path) || !(await actOnStored(local, 'replay', address)))
    throw letterUnknown(which)
  return { ids: [which], failed: 0 }
}

/** Leaves out the counts of 0. */
function storedPart(counts: StoredCounts): StoredCounts {
  return Object.fromEntries(Object.entries(counts).filter(([, value]) => value > 0))
}

/** A replay by id runs only in the thread that holds the dead letter. */
function placeOf(input: DeadInput): Routing<DeadLetterList> {
  if (addressOf(input.replay) !== undefined) return inMain
  const [, thread, letter] = /^(?:(\d{1,10})\.)?(\d{1,15})$/.exec(input.replay ?? '') ?? []
  if (letter === undefined) return { in: 'all', merge: (parts) => mergeDead(parts, input.limit) }
  const own = { ...input, replay: letter }
  return {
    in: 'thread',
    id: Number(thread ?? 0),
    input: own,
    placed: (part) => mergeDead([part], input.limit),
    gone: () => letterUnknown(`${thread}.${letter}`),
  }
}

/** Merges the threads' dead letters by time. */
export function mergeDead(parts: readonly ThreadResult<DeadLetterList>[], limit: number): DeadLetterList {
  return mergedDead(
    parts.map(({ data, ...location }) => ({
      ...data,
      letters: data.letters.map((letter) => withThreadId(letter, location)),
      replayed: data.replayed.map((letter) => idFrom(letter, location)),
    })),
    limit,
  )
}

function mergedDead(all: readonly DeadLetterList[], limit: number): DeadLetterList {
  const letters = all.flatMap((one) => one.letters)
  // Each node that has a copy of a root lists its stored letters.
  const distinct = new Map(letters.map((letter) => [letter.isStored === true ? letter.id : letter, letter]))
  const copies = letters.length - distinct.size
  const sumOf = (key: keyof StoredCounts | 'kept'): number =>
    all.reduce((sum, one) => sum + (one[key] ?? 0), 0)
  return {
    letters: newest([...distinct.values()], limit),
    kept: sumOf('kept') - copies,
    ...storedPart({ stored: sumOf('stored') - copies, failed: sumOf('failed') }),
    total: all.reduce((sum, { total }) => sum + total, 0),
    reasons: sumCounts(all.map(({ reasons }) => reasons)),
    replayed: all.flatMap(({ replayed }) => replayed),
  }
}

function newest(letters: readonly DeadLetterView[], limit: number): DeadLetterView[] {
  return letters.toSorted((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0)).slice(-limit)
}

function isOf(letter: DeadLetter, reason: string | undefined): boolean {
  return reason === undefined || letter.reason === reason
}

async function send(local: ThreadContext, which: string, fits: readonly DeadLetter[]): Promise<number[]> {
  if (which === 'all') return await sendAll(local, fits)
  const id = Number(which)
  if (!/^\d{1,15}$/.test(which))
    throw argumentInvalid({ command: 'dead', name: 'replay' }, which, 'an id from the list, or "all"')
  const letter = fits.find((kept) => kept.id === id)
  if (letter === undefined) throw letterUnknown(which)
  if (!isReplayable(local, letter))
    throw new Fault('retry-conflict', `Cannot replay ${which}: the message could take effect twice`, {
      hint: 'Repeat an ask with its idempotency key. For a reliable message, timer or run, see "stuck ls".',
    })
  if (!(await mayExist(local, letter.envelope.to.path))) throw actorUnknown(local, letter.envelope.to.path)
  resend(local, letter)
  return [id]
}

async function sendAll(local: ThreadContext, fits: readonly DeadLetter[]): Promise<number[]> {
  const receivers = [...new Set(fits.map(({ envelope }) => envelope.to.path))]
  const isThere = await Promise.all(receivers.map((receiver) => mayExist(local, receiver)))
  const living = new Set(receivers.filter((_, index) => isThere[index]))
  const wanted = fits.filter(
    (letter) =>
      letter.reason !== 'message-poisoned' &&
      living.has(letter.envelope.to.path) &&
      isReplayable(local, letter),
  )
  for (const letter of wanted) resend(local, letter)
  return wanted.map(({ id }) => id)
}

function resend({ operator, runtime }: ThreadContext, letter: DeadLetter): void {
  const cell = runtime.cellAt(letter.envelope.to.path)
  if (cell === undefined) operator.replayRemote(runtime, letter)
  else operator.replay(letter, cell)
}

function letterUnknown(which: string): Fault {
  return new Fault('letter-unknown', `Cannot replay ${which}: no dead letter has that id`, {
    hint: 'List the retained dead letters with "dead"; older ones are only counted.',
  })
}
