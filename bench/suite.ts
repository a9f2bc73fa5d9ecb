// Defines benchmark suites: their programs, figures and goals.
import type { Goal } from './goal.ts'
import type { Peer, Workload } from './workload.ts'

/** Default number of measured repetitions. */
export const runsDefault = 7

/** One measured quantity; `name` is `workload/metric` and never changes, so that it can be followed over time. */
export interface FigureSpec {
  readonly name: string
  readonly unit: Unit
  readonly goal: Goal
}

/** `%` is percent of one core, and MB is a million bytes. */
export type Unit = '/s' | 'MB/s' | 'ms' | 'µs' | 'B' | '%' | 'ratio'

/** Runs in a fresh process per peer, so that workloads share no JIT or heap state. */
export interface Program {
  readonly name: string
  readonly figures: readonly FigureSpec[]
  /** Unmeasured repetitions that warm up the JIT. */
  readonly warmUps: number
  readonly load: () => Promise<Workload>
  /** The peers that implement it; default all. */
  readonly peers?: readonly Peer[]
  /** Caps the measured repetitions of a slow workload. */
  readonly runsMax?: number
  /** Why it cannot run on this machine; undefined if it can. */
  readonly missing?: (() => string | undefined) | undefined
}

export interface Suite {
  readonly name: string
  /** In column order. */
  readonly peers: readonly Peer[]
  readonly programs: readonly Program[]
}

/** The peers that run a program; may be empty. */
export function peersOf(suite: Suite, program: Program): Peer[] {
  return suite.peers.filter((peer) => program.peers?.includes(peer) ?? true)
}

/** The distinct workload names. */
export function workloadNames(suite: Suite): string[] {
  return [
    ...new Set(suite.programs.flatMap((program) => program.figures.map((figure) => workloadOf(figure.name)))),
  ]
}

/** The programs that yield figures of one workload, or all. */
export function programsFor(suite: Suite, workload: string | undefined): Program[] {
  if (workload === undefined) return [...suite.programs]
  return suite.programs.flatMap((program) => {
    const figures = program.figures.filter((figure) => workloadOf(figure.name) === workload)
    return figures.length === 0 ? [] : [{ ...program, figures }]
  })
}

export function workloadOf(figure: string): string {
  return figure.slice(0, figure.indexOf('/'))
}

export function metricOf(figure: string): string {
  return figure.slice(figure.indexOf('/') + 1)
}
