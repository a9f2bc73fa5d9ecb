// Formats the console summary of a chaos run.
import { availabilityText } from './report/availability.ts'
import { countsOf } from './report/chaos-report.ts'
import { tableLines } from '../../node/commands/framework/format/columns.ts'
import { appImpactText } from './report/app-impact.ts'
import type { Column } from '../../node/commands/framework/format/columns.ts'
import type { RunSummary } from './report/chaos-report.ts'
import type { Style } from '../../node/commands/framework/format/style.ts'

interface Line {
  readonly verdict: string
  readonly guarantee: string
  readonly checker: string
  readonly why: string
}

const columns: readonly Column<Line>[] = [
  { title: 'VERDICT', field: 'verdict' },
  { title: 'GUARANTEE', field: 'guarantee' },
  { title: 'CHECKER', field: 'checker' },
  { title: 'WHY', field: 'why' },
]

const problems = {
  false: 'a guarantee was broken',
  unknown: 'a check was inconclusive',
} as const

export function runText(answer: RunSummary, style: Style): string {
  const { judgements, done, unavailable, lastedMs, silentMsMax, report, replay, holds } = answer
  const lines = judgements.map(({ title, checker, verdict }) => ({
    verdict: String(verdict.holds),
    guarantee: title,
    checker,
    why: verdict.reason.split('\n')[0] ?? '',
  }))
  const { faults, kinds } = countsOf(done)
  const troubles = done.flatMap(({ number, fault, hasBegun, trouble }) =>
    trouble === undefined
      ? []
      : [
          style.paint(
            'warning',
            `fault ${number} ${fault}${hasBegun ? '' : ' did not happen'}: ${style.safe(trouble, 500)}`,
          ),
        ],
  )
  const told = `${faults} fault${faults === 1 ? '' : 's'} of ${kinds} kind${kinds === 1 ? '' : 's'} in ${seconds(lastedMs)}; the longest root outage was ${seconds(silentMsMax)}`
  return [
    ...tableLines(lines, columns, style),
    '',
    holds === true ? told : style.paint('bad', `${problems[`${holds}`]}; ${told}`),
    ...coverageLines(answer, style),
    ...appLines(answer, style),
    // The table has room only for the start of a reason.
    ...judgements
      .filter(({ verdict }) => verdict.holds === false)
      .flatMap(({ checker, verdict }) => `${checker}: ${verdict.reason}`.split('\n', 40))
      .map((line) => style.safe(line, 2_000)),
    ...done
      .filter(({ availability }) => typeof availability?.afterwards === 'number')
      .map(
        ({ number, fault, availability }) =>
          `writes within 1 s during fault ${number}, ${fault}: ${availabilityText(availability)}`,
      ),
    ...troubles,
    ...done.flatMap(({ number, fault, on, appFailures = [] }) =>
      appFailures.map((line) => style.safe(`during fault ${number}, ${fault} on ${on}: ${line}`, 500)),
    ),
    ...unavailable.map(({ fault, why }) =>
      style.paint('faint', `unavailable: ${fault} (${style.safe(why, 500)})`),
    ),
    `report  ${report}`,
    `again   ${replay}`,
  ].join('\n')
}

function appLines({ done }: RunSummary, style: Style): string[] {
  const impacts = done.flatMap(({ fault, hasBegun, app }) =>
    hasBegun && app !== undefined ? { fault, ...app } : [],
  )
  if (impacts.length === 0) return []
  const sum = (field: 'crashes' | 'moves' | 'lost'): number =>
    impacts.reduce((total, one) => total + one[field], 0)
  const reached = new Set(impacts.filter(({ isReached }) => isReached).map(({ fault }) => fault))
  const missed = new Set(impacts.map(({ fault }) => fault)).difference(reached)
  return [
    `the app: ${appImpactText({ crashes: sum('crashes'), moves: sum('moves'), lost: sum('lost') })}`,
    ...(reached.size === 0 ? [] : [`reached the app: ${[...reached].join(', ')}`]),
    ...(missed.size === 0
      ? []
      : [style.paint('warning', `did not reach the app: ${[...missed].join(', ')}`)]),
  ]
}

/** With fewer faults that met work in progress, a pass says little. */
const trustedFaults = 10

function coverageLines({ done, holds, plan }: RunSummary, style: Style): string[] {
  const begun = done.filter(({ hasBegun, metWork }) => hasBegun && metWork !== undefined)
  if (begun.length === 0 && done.length > 0) return []
  const met = begun.filter(({ metWork }) => metWork).length
  const text = `${met} of ${begun.length} faults met work in progress`
  if (met >= trustedFaults || holds === false) return [text]
  const longer = plan.name === 'default' ? 'long' : 'default'
  const remedy = plan.name === 'long' ? 'Keep' : `Run "troupe chaos run ${longer}", and keep`
  return [
    style.paint(
      'warning',
      `${text}, too few to trust a pass. ${remedy} an app's workload busy for the whole run.`,
    ),
  ]
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`
}
