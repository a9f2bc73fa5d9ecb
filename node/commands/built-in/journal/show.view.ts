// Console output for `journal show`.
import { timeText } from '../../framework/format/units.ts'
import { valueLine } from '../../framework/format/value.ts'
import type { ShownRecord } from './show.ts'
import type { RecordEntry } from './record-view.ts'
import type { View } from '../../framework/format/view.ts'
import type { Style } from '../../framework/format/style.ts'

/** Characters of one value. */
const valueMax = 400
/** Length limit for names, which are untrusted. */
const nameMax = 200
const whatWidth = 8

export const journalShowView: View<ShownRecord> = { print: recordText }

/** `12  2026-01-01T00:00:00.000Z  commit  epoch 1  [money]`, then one line per entry. */
function recordText({ seq, at, kind, epoch, tags, says }: ShownRecord, style: Style): string {
  const head = [
    style.paint('strong', String(seq)),
    style.paint('faint', at),
    kind,
    style.paint('faint', `epoch ${epoch}`),
    ...(tags.length === 0 ? [] : [style.paint('faint', `[${style.safe(tags.join(', '), nameMax)}]`)]),
  ]
  return [head.join('  '), ...says.map((entry) => `  ${entryText(entry, style)}`)].join('\n')
}

function entryText(entry: RecordEntry, style: Style): string {
  return `${style.paint('faint', entry.what.padEnd(whatWidth))}  ${partText(entry, style)}`
}

function partText(entry: RecordEntry, style: Style): string {
  const safe = (text: string): string => style.safe(text, nameMax)
  const { arrow } = style.characters
  switch (entry.what) {
    case 'event':
      return `${safe(entry.name)}${valueOf(entry.payload, style)}${entry.version === 1 ? '' : style.paint('faint', `  version ${entry.version}`)}`
    case 'state':
      return `${valueLine(entry.state, style, valueMax)}${style.paint('faint', `  version ${entry.version}`)}`
    case 'patch':
      return valueLine(entry.changes, style, valueMax)
    case 'timer': {
      const period = entry.periodMs === null ? '' : ` and every ${timeText(entry.periodMs)}, ${entry.catchUp}`
      return `${safe(entry.key)} ${arrow} ${safe(entry.name)}${valueOf(entry.payload, style)} at ${entry.due}${period}`
    }
    case 'timer-ended':
      return safe(entry.key)
    case 'sender':
      return safe(entry.sender)
    case 'letter':
      return `${entry.number} ${arrow} ${safe(entry.to)}: ${safe(entry.name)}${valueOf(entry.payload, style)}`
    case 'arrived':
      return `at ${safe(entry.to)} up to ${entry.upTo}`
    case 'handled':
      return `from ${safe(entry.from)} up to ${entry.upTo}, signed ${safe(entry.sender)}`
    case 'reply':
      return `${safe(entry.key)}${valueOf(entry.reply, style)}`
    case 'unreadable':
      return style.paint('bad', style.safe(entry.reason, valueMax))
  }
}

function valueOf(value: Parameters<typeof valueLine>[0], style: Style): string {
  return value === undefined ? '' : `  ${valueLine(value, style, valueMax)}`
}
