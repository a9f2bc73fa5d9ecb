// The result of a chaos run, from which reports and the exit code are derived.
import type { ChaosPlan, ChaosStep } from '../plan/chaos-plan.ts'
import type { DoneStep } from '../chaos-run.ts'
import type { Judgement } from '../../testing/judge-run.ts'
import type { Blackout } from './blackouts.ts'

/** A planned fault that this machine cannot inject. */
export interface Unavailable {
  readonly fault: string
  readonly why: string
}

export interface ChaosReport {
  readonly plan: ChaosPlan
  readonly seed: string
  /** The command that repeats the run. */
  readonly replay: string
  readonly lastedMs: number
  readonly steps: readonly ChaosStep[]
  readonly done: readonly DoneStep[]
  readonly unavailable: readonly Unavailable[]
  readonly judgements: readonly Judgement[]
  readonly blackouts: readonly Blackout[]
}

/** The `--json` output: a summary and the path of the HTML report. */
export interface RunSummary extends Omit<ChaosReport, 'blackouts' | 'steps'> {
  readonly holds: true | false | 'unknown'
  /** The longest time in which a root handled nothing. */
  readonly silentMsMax: number
  readonly report: string
}

/** Counts the faults that were actually injected, and their kinds. */
export function countsOf(done: readonly DoneStep[]): { readonly faults: number; readonly kinds: number } {
  const begun = done.filter(({ hasBegun }) => hasBegun)
  return { faults: begun.length, kinds: new Set(begun.map(({ fault }) => fault)).size }
}

/** `unknown` if there is no violation but a check was inconclusive. */
export function holdsOf({ judgements }: Pick<ChaosReport, 'judgements'>): true | false | 'unknown' {
  const all = new Set(judgements.map(({ verdict }) => verdict.holds))
  return all.has(false) ? false : all.has('unknown') ? 'unknown' : true
}
