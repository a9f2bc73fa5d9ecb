// journal ls: lists the actors that have records.
import { isKeyStream } from '../../../../runtime/durable/keys/key-archive.ts'
import { actorGlob } from '../../../journal/actor-glob.ts'
import { cancelledFault } from '../../../../runtime/time/timeout.ts'
import { journalAccess } from './journal-access.ts'
import { dateText } from '../../framework/date-text.ts'
import { count, option, optional, optionOr, path, text } from '../../framework/parameters.ts'
import { listedDefault, listedMax } from '../../framework/scan.ts'
import { defineCommand } from '../../framework/define.ts'
import { headsBelow } from '../../../journal/heads-below.ts'
import type { JournalHead } from '../../../../runtime/contracts/journal.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'
import type { Command } from '../../framework/define.ts'
import type { CommandContext } from '../../framework/context.ts'

/** Maximum actors scanned per listing; takes under a second. */
export const headsLookedMax = 200_000

export interface JournalLsInput {
  readonly glob: string | undefined
  readonly after: string | undefined
  readonly limit: number
}

/** One actor of a journal. */
export interface JournalActor {
  readonly path: string
  /** Numbers of the first and the last record that are kept. */
  readonly firstSeq: number
  readonly seq: number
  readonly epoch: number
  /** Time of the last record. */
  readonly at: string
  /** Number of the newest snapshot or whole record. */
  readonly snapshotSeq: number | null
  /** Next scheduled activation: a date, or `now`. */
  readonly wake: string | null
  readonly isEnded: boolean
}

export interface JournalActorList {
  readonly actors: readonly JournalActor[]
  /** Cursor for `--after`; null on the last page. */
  readonly after: string | null
}

export const journalLs: Command<JournalLsInput, JournalActorList> = defineCommand({
  name: 'journal ls',
  summary: 'List the actors that have journal records, running or not, sorted by path.',
  risk: 'low',
  role: 'view',
  parameters: {
    glob: optional(text('path pattern: * matches within a segment, ** matches any segments')),
    after: option(path('start after this path')),
    limit: optionOr(
      count(`maximum number of rows; default ${listedDefault}`, { min: 1, max: listedMax }),
      listedDefault,
    ),
  },
  examples: ['journal ls', `journal ls 'bank/*'`, 'journal ls --after bank/ada --limit 1000'],
  view: async () => (await import('./ls.view.ts')).journalLsView,
  run: (input, { node, ...context }) =>
    listJournalActors(journalAccess(node, 'list the journal'), input, context),
})

/** Also used offline. */
export async function listJournalActors(
  { journal }: JournalAdminContext,
  { glob, after, limit }: JournalLsInput,
  { signal }: CommandContext,
): Promise<JournalActorList> {
  const isWanted = glob === undefined ? () => true : actorGlob(glob)
  const start = (glob ?? '').split('*', 1)[0] ?? ''
  const actors: JournalActor[] = []
  let scanned = 0
  for await (const head of headsBelow(journal, '', firstAfter(after, start))) {
    if (signal.aborted) throw cancelledFault()
    if (!head.id.startsWith(start) && head.id > start) break
    if (actors.length === limit) return { actors, after: actors.at(-1)?.path ?? null }
    scanned++
    if (isWanted(head.id)) actors.push(journalActor(head))
    if (scanned === headsLookedMax) return { actors, after: head.id }
  }
  return { actors, after: null }
}

/** A cursor before all paths with the prefix: the prefix without its last character. Paths are ASCII. */
function firstAfter(after: string | undefined, start: string): string | undefined {
  const before = start === '' ? undefined : start.slice(0, -1)
  if (before === undefined || before === '') return after
  return after === undefined || after < before ? before : after
}

function journalActor(head: JournalHead): JournalActor {
  const { id, firstSeq, seq, epoch, atMs, snapshotSeq, wakeMs, isEnded } = head
  return {
    path: id,
    firstSeq,
    seq,
    epoch,
    at: dateText(atMs),
    snapshotSeq: snapshotSeq === 0 ? null : snapshotSeq,
    wake: wakeMs === Infinity || isKeyStream(id) ? null : wakeMs === 0 ? 'now' : dateText(wakeMs),
    isEnded,
  }
}
