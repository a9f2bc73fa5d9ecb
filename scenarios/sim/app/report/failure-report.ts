// Writes the report of a failed seed: its first screen, and the files with the whole history.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { FailedSeed } from '../../failed-seed.ts'
import { eventText, hintsOf, startMsOf, timelineOf } from '../timeline.ts'
import { clusterScreenOf, firstScreenOf } from './first-screen.ts'
import { findingsOf, noFindings, suspicionLines } from './findings.ts'
import { focusOf } from './focus.ts'
import { historyOf } from './history.ts'
import { historyPage } from './history-page.ts'
import { sourceExcerpts } from './source-lines.ts'
import { isOfSubject } from './subject.ts'
import type { Plan } from '../../plan.ts'
import type { Outcome } from '../../simulation.ts'
import type { Change } from './fields.ts'
import type { Recording } from './recording.ts'

const screenLines = 40
/** The failure and the causes leave at least this many to the timeline. */
const timelineLinesLeast = 8
const failureLinesLeast = 6
const hintsShown = 3
/** How many lines of code the files quote before and after a line that they name. */
const codeAround = { cause: 5, event: 2 }

export interface Replayed {
  readonly outcome: Outcome
  readonly recording: Recording
}

/** @param least the failing run with the fewest faults @param replayed the same run, recorded */
export function failureReport(
  of: { drawn: Plan; least: Outcome; isCutShort: boolean; isChance: boolean },
  { outcome, recording }: Replayed,
): string {
  const { drawn, least } = of
  const file = newFile(drawn)
  const page = file.replace(/txt$/, 'html')
  const startMs = startMsOf(outcome)
  const time = (atMs: number): string => `${Math.round(atMs - startMs)} ms`
  const { flaws, brokenGuarantees = [] } = least
  const isTroupesOwn = flaws.every((flaw) => brokenGuarantees.includes(flaw))
  const focus = { ...focusOf(flaws, recording), ...(of.isChance && { excess: undefined }) }
  const findings = isTroupesOwn ? noFindings : findingsOf(recording, focus, time)
  const { suspicions, shown: shownSuspicions, wrongChange, accusation, changes } = findings
  const pointers = indented(findings.pointers)
  // A long line is cut, so the subject's fields come first.
  for (const one of recording.handled) {
    const rank = ({ field }: Change): number => Number(!isOfSubject(focus.subject, one.to, field))
    one.changes = one.changes.toSorted((a, b) => rank(a) - rank(b))
  }
  const history = historyOf(outcome, recording, { startMs, suspicions, wrongChange })
  const failure = String(
    new FailedSeed({ ...of, call: (options) => `add ${options} to the options` }, {}, file),
  )
  const compared = indented(indented(findings.compared))
  const guarantee = guaranteeLines(brokenGuarantees, startMs)
  // A cause that names its line replaces the hints about the same request.
  const urls = suspicions.flatMap(({ text }) => text.match(/\bhttps?:\/\/\S+/g) ?? [])
  const hints = isTroupesOwn
    ? []
    : hintsOf(least).filter((hint) => !urls.some((url) => hint.includes(` ${url} `)))
  const doubt =
    outcome.digest === least.digest
      ? []
      : ['  The recorded replay differed from the failed run, so the history may not show the failure.']
  const causeLines = [...guarantee, ...accusation, ...suspicions.flatMap(suspicionLines), ...hints]
  const summary = [...causeLines, ...withValues(failure.split('\n'), compared), ...pointers, ...doubt].join(
    '\n',
  )
  const lines = history.map(eventText)
  const source = sourceExcerpts([
    [summary, codeAround.cause],
    [lines.join('\n'), codeAround.event],
  ]).join('\n')
  writeFileSync(file, `${[...lines, '', summary, source].join('\n')}\n`)
  const evidence = new Set([
    ...suspicions.flatMap((one) => one.evidence),
    ...(wrongChange ? [wrongChange] : []),
  ])
  writeFileSync(page, historyPage({ summary, source, nodes: drawn.nodes, history, evidence }))

  const causes = [
    ...guarantee,
    ...accusation,
    ...shownSuspicions.flatMap(suspicionLines),
    ...hints.slice(0, hintsShown),
  ]
  const hidden = suspicions.length - shownSuspicions.length
  const others = hidden === 0 ? [] : [`  less likely causes in the history: ${hidden}`]
  const notes = [`  page: ${page}`, ...others, ...pointers, ...doubt]
  const failureLines = screenLines - timelineLinesLeast - 1 - notes.length - causes.length - compared.length
  const head = [
    ...causes,
    ...withValues(shortened(failure, Math.max(failureLinesLeast, failureLines)), compared),
    ...notes,
  ]
  const count = Math.max(0, screenLines - head.length - 1)
  const shown = isTroupesOwn
    ? clusterScreenOf(history, count)
    : firstScreenOf(history, { suspicions: shownSuspicions, changes, wrongChange, focus, count })
  const timeline = [
    `timeline (${shown.length} of the history's ${history.length} lines):`,
    ...shown.map(eventText),
  ]
  return [...head, ...indented(timeline)].join('\n')
}

/** @param replayed a further run, in which the line of the first differing handler is looked up */
export function unrepeatableReport(one: Outcome, other: Outcome, { recording }: Replayed): string {
  const [first = [], second = []] = [one, other].map(timelineOf)
  const at = first.findIndex((line, index) => line !== second[index])
  const handler = recording.handled.find(({ to, name }) => first[at]?.includes(`${to} ${name}(`))
  const place = handler?.place
  const save = (timeline: readonly string[]): string => {
    const file = newFile(one.plan)
    writeFileSync(file, `${timeline.join('\n')}\n`)
    return file
  }
  const causes =
    place === undefined
      ? []
      : [`possible cause: ${place}: the handler "${handler?.name}" depends on something outside its state`]
  const report = [
    `seed ${one.plan.seed} is not repeatable: two runs of it differ`,
    ...(at < 0 ? [] : [`first run:  ${first[at]}`, `second run: ${second[at] ?? 'has ended'}`]),
    ...[...one.flaws, ...other.flaws].slice(0, 2),
    `histories: ${save(first)} and ${save(second)}`,
    'Look for a variable that outlives a run, or an import() or other real work. Create the state of a test in setup.',
    'If an id differs, a library such as nanoid keeps a pool of random bytes: use crypto.randomUUID() instead.',
  ].join('\n  ')
  return [...causes, report].join('\n')
}

function guaranteeLines([first]: readonly string[], startMs: number): string[] {
  if (first === undefined) return []
  return [
    `One of Troupe's own guarantees has failed, which is no mistake in your app: ${escapeText(first, 300)}`,
    `  Its times count from the cluster's start, which is ${Math.round(startMs)} ms before the timeline's zero.`,
    `  Please report it with this output. See "When Troupe's own check fails" in docs/reference/simulation.md.`,
  ]
}

/** Puts the assertion's values directly after its failure, before the next heading. */
function withValues(failure: readonly string[], values: readonly string[]): string[] {
  const start = failure.findIndex((line) => /^ {2}the (check|workload) failed/.test(line))
  const next = failure.findIndex((line, index) => index > start && /^ {2}\w.*(faults|:)/.test(line))
  return failure.toSpliced(next < 0 ? failure.length : next, 0, ...values)
}

/** Drops lines from the middle of the longest parts, such as the difference of a failed assertion. */
function shortened(failure: string, count: number): string[] {
  const lines = failure.split('\n')
  if (lines.length <= count) return lines
  // A flaw or a heading begins with two spaces, and its further lines do not.
  const parts = failure
    .replaceAll(/^\+ actual - expected\n[^]*?\n {2}[}\]]$/gm, withoutEqualParts)
    .split(/\n(?= {2}\S)/)
    .map((part) => part.split('\n').filter((line) => line.trim() !== ''))
  const cut = (most: number): string[] =>
    parts.flatMap((part) => {
      if (part.length <= most) return part
      return most < 3 ? part.slice(0, 1) : part.toSpliced(most - 2, part.length - most + 1, '    …')
    })
  let most = count
  while (most > 1 && cut(most).length > count) most--
  const kept = cut(most)
  return kept.length <= count ? kept : [...kept.slice(0, count - 4), '  …', ...kept.slice(-3)]
}

/** Keeps the marked lines of an assertion's difference, and the lines that open the values around them. */
function withoutEqualParts(difference: string): string {
  const lines = difference.split('\n').filter((line) => /^[+-]|[[{]$/.test(line))
  const hasMarked = (index: number): boolean => {
    const [line = '', next = ''] = lines.slice(index, index + 2)
    if (/^[+-]/.test(line) || /^[+-]/.test(next)) return true
    return next.search(/\S/) > line.search(/\S/) && hasMarked(index + 1)
  }
  return lines.filter((line, index) => line.trim().length > 1 && hasMarked(index)).join('\n')
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`)
}

function newFile({ seed }: Plan): string {
  return join(mkdtempSync(join(tmpdir(), 'troupe-sim-')), `seed-${seed}.txt`)
}
