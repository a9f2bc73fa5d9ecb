// Renders a self-contained, accessible HTML report with light and dark themes.
import { countsOf, holdsOf } from './chaos-report.ts'
import { htmlStyle } from './html-style.ts'
import { availabilityText } from './availability.ts'
import { escapeMarkup } from './escape-markup.ts'
import { timelineOf } from './timeline.ts'
import { appImpactText } from './app-impact.ts'
import type { ChaosReport } from './chaos-report.ts'
import type { Judgement } from '../../testing/judge-run.ts'
import type { RunLog } from '../../testing/history/run-log.ts'
import type { Segment, Timeline } from './timeline.ts'

const words = { true: 'kept', false: 'broken', unknown: 'unknown' } as const
const signs = { true: '✓', false: '✗', unknown: '?' } as const

export function htmlReport(report: ChaosReport, log: RunLog): string {
  const { plan, seed } = report
  const holds = holdsOf(report)
  const title = `Chaos run ${plan.name}, seed ${seed}`
  const timeline = timelineOf(log)
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${escapeMarkup(`${words[`${holds}`]} · ${title}`)}</title>
<style>${htmlStyle}</style>
</head>
<body>
<header>
<p class="verdict ${words[`${holds}`]}"><span aria-hidden="true">${signs[`${holds}`]}</span> ${headline(report)}</p>
<h1>${escapeMarkup(title)}</h1>
<dl>${facts(report)}</dl>
</header>
<main>
<section aria-labelledby="guarantees"><h2 id="guarantees">Guarantees</h2>
${guarantees(report.judgements)}</section>
<section aria-labelledby="timeline"><h2 id="timeline">Timeline</h2>
${drawn(timeline)}</section>
<section aria-labelledby="faults"><h2 id="faults">Faults</h2>
${faults(report, timeline)}</section>
${unavailable(report)}</main>
</body>
</html>
`
}

function headline({ judgements }: ChaosReport): string {
  const of = (holds: boolean | 'unknown'): number =>
    judgements.filter(({ verdict }) => verdict.holds === holds).length
  const rest = [
    of(false) > 0 ? `${of(false)} broken` : '',
    of('unknown') > 0 ? `${of('unknown')} unknown` : '',
  ]
  return [`${of(true)} of ${judgements.length} guarantees kept`, ...rest.filter(Boolean)].join(', ')
}

function facts({ plan, done, lastedMs, replay, blackouts }: ChaosReport): string {
  const { faults: count, kinds } = countsOf(done)
  const longest = blackouts.reduce((ms, { fromMs, untilMs }) => Math.max(ms, untilMs - fromMs), 0)
  const all = [
    ['Nodes', String(plan.nodes)],
    ['Lasted', seconds(lastedMs)],
    ['Faults', `${count} of ${kinds} kind${kinds === 1 ? '' : 's'}`],
    ['Longest root outage', seconds(longest)],
  ]
  const entries = all.map(
    ([name = '', value = '']) => `<div><dt>${name}</dt><dd>${escapeMarkup(value)}</dd></div>`,
  )
  return `${entries.join('')}<div><dt>Replay</dt><dd><code tabindex="0">${escapeMarkup(replay)}</code></dd></div>`
}

function guarantees(judgements: readonly Judgement[]): string {
  const rows = judgements.map(({ guarantee, checker, title, verdict }) => {
    const word = words[`${verdict.holds}`]
    const mark = `<td class="${word}">${signs[`${verdict.holds}`]} ${word}</td>`
    return `<tr>${mark}<th scope="row">${escapeMarkup(title)}</th><td>${guarantee} ${checker}</td><td>${escapeMarkup(verdict.reason)}</td></tr>`
  })
  return table(['Verdict', 'Guarantee', 'Checker', 'Why'], rows)
}

function drawn({ rows, lastedMs }: Timeline): string {
  const ticks = Array.from({ length: 11 }, (_, index) => {
    const left = `left:${index * 10}%`
    return `<span style="${left}">${seconds((lastedMs * index) / 10)}</span>`
  })
  const lines = rows.map(
    ({ name, segments }) =>
      `<li><span class="name">${escapeMarkup(name)}</span><span class="lane">${segments.map((one) => bar(one, lastedMs)).join('')}</span></li>`,
  )
  return `<p class="legend"><i class="nodes"></i> fault of nodes <i class="network"></i> fault of the network <i class="load"></i> load and traps <i class="off"></i> no process <i class="frozen"></i> no lease, may not act <i class="silent"></i> root handles nothing <i class="view"></i> new view</p>
<div class="scroll" tabindex="0" role="region" aria-label="Timeline, scrolls sideways"><ol class="timeline"><li class="ticks" aria-hidden="true"><span class="name"></span><span class="lane">${ticks.join('')}</span></li>${lines.join('')}</ol></div>`
}

function bar({ kind, fromMs, untilMs, tells, number }: Segment, lastedMs: number): string {
  const percent = (ms: number): string => `${((100 * ms) / lastedMs).toFixed(3)}%`
  const label = escapeMarkup(`${seconds(fromMs)}: ${tells}`)
  const looks = `class="${kind}" style="left:${percent(fromMs)};width:${percent(untilMs - fromMs)}" title="${label}"`
  if (number !== undefined) return `<a href="#fault-${number}" ${looks} aria-label="${label}"></a>`
  return `<span ${looks}></span>`
}

function faults({ done, blackouts }: ChaosReport, { startMs, rows }: Timeline): string {
  const isTroubled = done.some(
    ({ trouble, app, appFailures = [] }) => (trouble ?? app) !== undefined || appFailures.length > 0,
  )
  const began = new Map(rows.flatMap(({ segments }) => segments.map((one) => [one.number, one] as const)))
  const lines = done
    .toSorted((a, b) => a.number - b.number)
    .map(({ number, fault, victims, availability, trouble, app, appFailures = [] }) => {
      const impact =
        app === undefined ? [] : app.isReached ? `the app: ${appImpactText(app)}` : 'did not reach the app'
      const segment = began.get(number)
      const [from, until] = [segment?.fromMs ?? 0, segment?.untilMs ?? 0]
      const during = blackouts.filter((one) => one.fromMs - startMs < until && one.untilMs - startMs > from)
      const longest = during.reduce((ms, one) => Math.max(ms, one.untilMs - one.fromMs), 0)
      const silence = longest === 0 ? '–' : seconds(longest)
      const cells = [
        seconds(from),
        victims.join(' '),
        seconds(until - from),
        silence,
        availabilityText(availability),
        ...(isTroubled ? [[trouble ?? [], impact, appFailures].flat().join('; ')] : []),
      ]
      return `<tr id="fault-${number}" tabindex="-1"><th scope="row">${number} ${fault}</th>${cells.map((cell) => `<td>${escapeMarkup(cell)}</td>`).join('')}</tr>`
    })
  return table(
    [
      'Fault',
      'At',
      'On',
      'Lasted',
      'Longest outage',
      'Writes within 1 s',
      ...(isTroubled ? ['Trouble'] : []),
    ],
    lines,
  )
}

function unavailable({ unavailable: all }: ChaosReport): string {
  if (all.length === 0) return ''
  const rows = all.map(
    ({ fault, why }) => `<tr><th scope="row">${fault}</th><td>${escapeMarkup(why)}</td></tr>`,
  )
  return `<section aria-labelledby="unavailable"><h2 id="unavailable">Unavailable here</h2>${table(['Fault', 'Why'], rows)}</section>`
}

function table(heads: readonly string[], rows: readonly string[]): string {
  const head = heads.map((name) => `<th scope="col">${name}</th>`).join('')
  return `<div class="scroll"><table><thead><tr>${head}</tr></thead><tbody>${rows.join('\n')}</tbody></table></div>`
}

function seconds(ms: number): string {
  return ms < 120_000 ? `${(ms / 1_000).toFixed(1)} s` : `${(ms / 60_000).toFixed(1)} min`
}
