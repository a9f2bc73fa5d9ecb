// Moves old turns from an agent's state to its event history, so that a turn's cost does not grow, and reads them back.
import { checkTexts } from './input.ts'
import { fingerprint, oncePerTurn, turnsOf } from './state.ts'
import { batchTurns, turnOf, viewOf } from './view.ts'
import type { AgentState, Entry } from './state.ts'
import type { AgentSpec, AgentView } from './types.ts'

/** Recent turns that stay in an agent's view, unless they have over two million characters. */
const viewTurnsMin = 50

const turnSize = oncePerTurn((turn) => JSON.stringify(turn).length)

export const sizeOf = (turns: readonly Entry[]): number =>
  turns.reduce((sum, turn) => sum + turnSize(turn), 0)

/** Only turns that the digest covers. */
export function turnsToArchive({ digest, archive }: AgentState, turns: readonly Entry[]): Entry[] {
  const covered = turns.slice(0, (digest?.turns ?? 0) - (archive?.turns ?? 0))
  if (covered.length > 0 && sizeOf(turns) > 2_000_000) return covered
  const old = covered.slice(0, Math.max(0, turns.length - viewTurnsMin))
  return old.length < batchTurns ? [] : old
}

/** The fingerprint of the prompt that has this id, whether or not its turn is archived. */
export function knownPrompt({ tasks, archivedPrompts }: AgentState, id: string): string | undefined {
  const entry = tasks.get(id)
  return entry ? fingerprint(entry.task.prompt) : archivedPrompts?.get(fingerprint(id))
}

/** An agent, for reading these events of its history. */
export interface HistoryReader<Events> {
  readonly state: AgentState
  history(options: {
    events: Events
    limit?: number
    before: string | undefined
  }): Promise<{ events: readonly { payload: unknown }[]; next: string | null }>
}

/** Finds a turn in the state or in the archive. A replaced turn is in neither. */
export async function findTurn(self: HistoryReader<['archived']>, id: string): Promise<Entry | undefined> {
  const { tasks, archivedPrompts } = self.state
  if (!archivedPrompts?.has(fingerprint(id))) return tasks.get(id)
  let before: string | undefined
  do {
    const { events, next } = await self.history({ events: ['archived'], limit: 1, before })
    const entry = ((events[0]?.payload ?? []) as Entry[]).find(({ task }) => task.id === id)
    if (entry) return entry
    before = next ?? undefined
  } while (before !== undefined)
  return undefined
}

/** A position is the number of earlier turns, a colon, and where to continue in the event history. */
export async function pageOf(
  self: HistoryReader<['archived']>,
  spec: AgentSpec,
  position: string | undefined,
): Promise<AgentView> {
  if (position === undefined) return viewOf(self.state, spec)
  checkTexts({ before: position })
  const [, count = 0, cursor] = /^(\d+):(.+)?$/.exec(position) ?? []
  const archived = self.state.archive?.turns ?? 0
  if (Number(count) > archived) {
    const start = Math.max(archived, Number(count) - viewTurnsMin)
    const entries = turnsOf(self.state).slice(start - archived, Number(count) - archived)
    return { turns: entries.map((entry) => turnOf(entry, spec)), ...(start > 0 && { before: `${start}:` }) }
  }
  let before = cursor
  // Turns may have been archived since the view that the position is from.
  let left = before ? Number(count) : archived
  do {
    const { events, next } = await self.history({ events: ['archived'], limit: 1, before })
    const entries = (events[0]?.payload ?? []) as Entry[]
    left -= entries.length
    before = next ?? undefined
    if (left < Number(count))
      return {
        turns: entries.slice(0, Number(count) - left).map((entry) => turnOf(entry, spec)),
        ...(left > 0 && next && { before: `${left}:${next}` }),
      }
  } while (before !== undefined)
  return { turns: [] }
}
