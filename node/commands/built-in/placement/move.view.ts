// Console output for `move`, with a confirmation for disruptive moves.
import { threadText } from '../../../hosting/thread-placement/place.ts'
import { sizeText, timeText } from '../../framework/format/units.ts'
import type { Moved } from './move-result.ts'
import type { move as command } from './move.ts'
import type { Style } from '../../framework/format/style.ts'
import type { ViewOf } from '../../framework/define.ts'

/** The estimated pause at which an interactive user must confirm. */
export const confirmPauseMsMin = 250

export const move: ViewOf<typeof command> = {
  question: (plan, style) => (needsConfirmation(plan) ? `${planText(plan, style)}. Move?` : undefined),
  counts: 'bytes',
  hasLastWord: true,
  isNo: ({ whyNot }) => whyNot !== null,
  print(moved, style) {
    const { path, toNode, whyNot, hasMoved } = moved
    const { failed } = style.characters
    if (whyNot !== null)
      return `${style.paint('bad', `${failed} ${style.safe(whyNot.code)}`)}: ${style.safe(whyNot.message, 500)}`
    const [from, to] = endsOf(moved, style)
    if (from === to) return `${style.safe(path, 600)} is already ${toNode === null ? 'in' : 'on'} ${to}`
    return hasMoved ? movedText(moved, style) : planText(moved, style)
  },
}

/** The move includes children, causes a long pause or is irreversible. */
function needsConfirmation({ actors, pauseMs, whyNot, oneWay, from, to, fromNode, toNode }: Moved): boolean {
  if (whyNot !== null || (from === to && fromNode === toNode)) return false
  return actors > 1 || (pauseMs ?? 0) >= confirmPauseMsMin || oneWay !== null
}

function planText(plan: Moved, style: Style): string {
  const { pauseMs, oneWay } = plan
  const pause = pauseMs === null ? '' : `, with a pause of about ${timeText(pauseMs)}`
  const back = oneWay === null ? '' : `. ${style.safe(oneWay.message, 500)}`
  return `would move ${routeText(plan, style)}${pause}${back}`
}

function movedText(moved: Moved, style: Style): string {
  const { pausedMs, stranded, wasLate } = moved
  const { ok, more } = style.characters
  const done = `${style.paint('good', `${ok} moved`)} ${routeText(moved, style)}${pausedMs === null ? '' : `, paused for ${timeText(pausedMs)}`}`
  const late = 'too late to cancel: the move had already committed'
  const notes = [
    ...(wasLate ? [late] : []),
    ...(stranded === null
      ? []
      : [`it is running in the target's main thread: ${style.safe(stranded.message, 500)}`]),
  ]
  return [done, ...notes.map((note) => style.paint('warning', `${more} ${note}`))].join('\n')
}

/** `clicks from node a to node b: 1 actor, about 90 bytes`. */
function routeText(moved: Moved, style: Style): string {
  const [from, to] = endsOf(moved, style)
  return `${style.safe(moved.path, 600)} from ${from} to ${to}: ${weightText(moved)}`
}

function endsOf({ from, to, fromNode, toNode }: Moved, style: Style): readonly [from: string, to: string] {
  if (fromNode === null || toNode === null) return [threadText(from ?? 0), threadText(to ?? 0)]
  return [`node ${style.safe(fromNode, 120)}`, `node ${style.safe(toNode, 120)}`]
}

/** `3 actors, 12 messages, about 1.2 KiB`. */
function weightText({ actors, messages, bytes, shard }: Moved): string {
  if (shard !== undefined)
    return `shard ${shard.number}, with about one in 256 entities of ${shard.types.join(', ')}`
  const mail = messages === 0 ? '' : `, ${messages} message${messages === 1 ? '' : 's'}`
  return `${actors} actor${actors === 1 ? '' : 's'}${mail}, about ${sizeText(bytes)}`
}
