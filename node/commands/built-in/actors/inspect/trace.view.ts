// Console output for `trace`.
import { dayTime } from '../../../framework/format/units.ts'
import { isMessageStep } from '../../../admin/tracing/step.ts'
import type { TraceInput, trace as command } from './trace.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { ViewOf } from '../../../framework/define.ts'
import type { Step } from '../../../admin/tracing/step.ts'

export const trace: ViewOf<typeof command> = {
  head: (input, style) => (style.isTerminal ? lanes(input, style) : ''),
  print(step, style) {
    if (!isMessageStep(step)) return eventLine(step, style)
    return [style.isTerminal ? arrow(step, style) : line(step, style), ...valueLines(step, style)].join('\n')
  },
}

/** Columns between the two lifelines. */
const laneWidth = 34
const timeWidth = 12
const outside = '(outside)'

function eventLine(step: Step, style: Style): string {
  const { at, kind, path, outcome } = step
  const isBad = ['failed', 'killed', 'missed', 'ended'].includes(kind)
  const words = [path, outcome].filter((text) => text !== '').map((text) => style.safe(text, 600))
  return (
    [dayTime(at), style.paint(isBad ? 'bad' : 'strong', style.safe(kind).padEnd(7)), ...words].join('  ') +
    placeText(step, style)
  )
}

function placeText({ node, thread }: Step, style: Style): string {
  const parts = [
    node === undefined ? [] : `on ${node}`,
    thread === undefined ? [] : `in thread ${thread}`,
  ].flat()
  return parts.length === 0 ? '' : style.paint('faint', `  ${style.safe(parts.join(' '), 600)}`)
}

function endText(step: Step, style: Style): string {
  return `${step.tookMs === undefined ? '' : `  ${step.tookMs} ms`}${placeText(step, style)}`
}

/** The payload stands under the first of a message's two steps. */
function valueLines({ kind, payload, reply, changes = [], isHidden }: Step, style: Style): string[] {
  const lines = [
    kind === 'sent' && payload !== undefined ? `payload  ${shown(payload)}` : [],
    reply === undefined ? [] : `reply    ${shown(reply)}`,
    changes.map(({ path, from, to }) =>
      path === '$cut'
        ? 'state    too large to show every change'
        : `state    ${path === '' ? '' : `${path}: `}${shown(from)} -> ${shown(to)}`,
    ),
    kind === 'handled' && isHidden === true ? 'values are hidden' : [],
  ]
  return lines.flat().map((text) => `${' '.repeat(timeWidth + 4)}${style.safe(text, 2_000)}`)
}

function line(step: Step, style: Style): string {
  const { at, kind, from, path, message, isAsk, outcome } = step
  const sender = from === '' ? outside : style.safe(from, 600)
  const what = `${isAsk ? 'ask' : 'tell'} ${style.safe(message, 100)}`
  if (kind === 'sent') return `${dayTime(at)}  sent     ${sender} -> ${style.safe(path, 600)}  ${what}`
  return `${dayTime(at)}  handled  ${style.safe(path, 600)}  ${what}  ${style.safe(outcome)}${endText(step, style)}`
}

/** The diagram's two lifelines: the senders and the traced actor. */
function lanes({ actor }: TraceInput, style: Style): string {
  const { bar } = pen(style)
  const pad = ' '.repeat(timeWidth + 2)
  return [
    `${pad}senders${' '.repeat(laneWidth - 6)}${style.paint('strong', style.safe(actor, 600))}`,
    `${pad}${bar}${' '.repeat(laneWidth)}${bar}`,
  ].join('\n')
}

function arrow(step: Step, style: Style): string {
  const { at, kind, from, path, message, isAsk, outcome } = step
  const { bar, shaft, dotted, left, right } = pen(style)
  const time = style.paint('faint', dayTime(at))
  const name = style.safe(message, laneWidth - 8)
  if (kind === 'sent') {
    const label = ` ${name} `
    const sender = from === '' ? '' : `  from ${style.safe(from, 600)}`
    return `${time}  ${bar}${shaft.repeat(2)}${label}${shaft.repeat(Math.max(1, laneWidth - 3 - label.length))}${right}${bar} ${style.safe(path, 600)}${sender}`
  }
  const good = outcome === 'handled' || outcome === 'stashed'
  const ending = `${style.paint(good ? 'good' : 'bad', style.safe(outcome))}  ${style.safe(path, 600)}${endText(step, style)}`
  if (!isAsk) return `${time}  ${bar}${' '.repeat(laneWidth)}${bar} ${name}: ${ending}`
  const label = ` ${name} `
  const drawn = `${left}${dotted.repeat(Math.max(1, laneWidth - 3 - label.length))}${label}${dotted.repeat(2)}`
  return `${time}  ${bar}${drawn}${bar} ${ending}`
}

function pen(style: Style): Readonly<Record<'bar' | 'shaft' | 'dotted' | 'left' | 'right', string>> {
  return style.isUnicode
    ? { bar: '│', shaft: '─', dotted: '╌', left: '◀', right: '▶' }
    : { bar: '|', shaft: '-', dotted: '.', left: '<', right: '>' }
}

function shown(value: unknown): string {
  return value === undefined ? '(none)' : JSON.stringify(value)
}
