// dead: lists and replays dead letters.
import { Fault } from '../../../../runtime/fault.ts'
import { actorUnknown, isUnder } from '../../framework/dispatch/actor-lookup.ts'
import { mayExist } from '../../framework/context.ts'
import { argumentInvalid } from '../../framework/input.ts'
import { idFrom, withThreadId, deadLetterView } from '../../framework/format/dead-letter-view.ts'
import { acrossNodes, count, option, optional, optionOr, path, text } from '../../framework/parameters.ts'
import { listedDefault } from '../../framework/scan.ts'
import { isReplayable } from './replayable.ts'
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

export interface DeadLetterList {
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
    'A replayed message is sent as a tell and removed from the list. "all" skips messages whose actor no longer exists ' +
    'and quarantined messages (message-poisoned), which must be replayed by id. A message that its sender repeats by itself, such as an ask with a key or from a workflow, is never replayed. An id refers to this node, or to the one given by --node.',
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
  async run({ path: rootPath, reason, replay, limit }, { local }) {
    const { deadLetters } = local.runtime.host
    const fits = deadLetters
      .list()
      .filter((letter) => isUnder(letter.envelope.to.path, rootPath) && isOf(letter, reason))
    const replayed = replay === undefined ? [] : await send(local, replay, fits)
    const kept = replay === undefined ? fits : fits.filter(({ id }) => replayed.includes(id))
    return {
      letters: kept.slice(-limit).map((letter) => deadLetterView(local, letter)),
      kept: kept.length,
      total: deadLetters.total,
      reasons: deadLetters.counts(),
      replayed,
    }
  },
})

/** A replay by id runs only in the thread that holds the dead letter. */
function placeOf(input: DeadInput): Routing<DeadLetterList> {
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
  return {
    letters: letters.toSorted((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0)).slice(-limit),
    kept: all.reduce((sum, { kept }) => sum + kept, 0),
    total: all.reduce((sum, { total }) => sum + total, 0),
    reasons: sumCounts(all.map(({ reasons }) => reasons)),
    replayed: all.flatMap(({ replayed }) => replayed),
  }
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
