// What a run's faults did to the app under test.
import type { RunLog } from '../../testing/history/run-log.ts'

export interface AppImpact {
  /** False if the fault met only the harness's own actors, or an app that was idle. */
  readonly isReached: boolean
  /** Failures of its actors, and the kills of `poison`. */
  readonly crashes: number
  /** Those that `tour` has made. */
  readonly moves: number
  /** Its dead letters. */
  readonly lost: number
}

interface ImpactStep {
  readonly number: number
  readonly fault: string
  readonly metWork?: boolean
}

/** Counts from the fault's beginning until that of the next, because a recovery outlasts its fault. */
export function appImpactOf(log: RunLog, { number, fault, metWork }: ImpactStep): AppImpact {
  const beginnings = log.flatMap((line, index) =>
    line.type === 'fault' && line.phase === 'begin' ? { index, line } : [],
  )
  const own = beginnings.findIndex(({ line }) => line.number === number)
  const notes = log
    .slice(beginnings[own]?.index, beginnings[own + 1]?.index)
    .filter((line) => line.type === 'note')
  const count = (kind: string): number => notes.filter((note) => note.kind === kind).length
  // The faults that act on the app themselves may overlap a later fault, so their notes carry their own count.
  const made = (kind: string): number => {
    const note = log.slice(beginnings[own]?.index).find((line) => line.type === 'note' && line.kind === kind)
    return note?.type === 'note' ? Number(note.why) : 0
  }
  const moves = fault === 'tour' ? made('app-moves') : 0
  const kills = fault === 'poison' ? made('app-kills') : 0
  // These faults are aimed at actors, so it does not count that the app was busy beside them.
  const metApp = metWork === true && !['tour', 'poison', 'flood'].includes(fault)
  const [crashes, lost] = [count('app-crash') + kills, count('app-lost')]
  return {
    isReached: metApp || moves + crashes + lost > 0,
    crashes,
    moves,
    lost,
  }
}

export function appImpactText({ crashes, moves, lost }: Omit<AppImpact, 'isReached'>): string {
  return `crashes ${crashes}, moves ${moves}, lost messages ${lost}`
}
