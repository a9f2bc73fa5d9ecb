// Console output for `events`.
import { dayTime } from '../../framework/format/units.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { valueLine } from '../../framework/format/value.ts'
import type { EventLine, events as command } from './events.ts'
import type { Style } from '../../framework/format/style.ts'
import type { ViewOf } from '../../framework/define.ts'

/** Length limit for names and tags, which are untrusted. */
const nameMax = 120

export const events: ViewOf<typeof command> = { print: lineText }

/** `17  12:31:07.204  bank/ada  deposited  5  [money]`. */
function lineText({ position, at, actor, event, payload, tags }: EventLine, style: Style): string {
  const parts = [
    String(position),
    style.paint('faint', dayTime(at)),
    style.paint('strong', escapeText(actor, nameMax)),
    escapeText(event, nameMax),
    ...(payload === null ? [] : [valueLine(payload, style)]),
    ...(tags.length === 0 ? [] : [style.paint('faint', `[${escapeText(tags.join(', '), nameMax)}]`)]),
  ]
  return parts.join('  ')
}
