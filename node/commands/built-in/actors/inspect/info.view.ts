// Console output for `info`.
import { remarks } from '../../../framework/format/actor-columns.ts'
import { pairLines } from '../../../framework/format/pairs.ts'
import { timeText } from '../../../framework/format/units.ts'
import type { Info, info as command } from './info.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { ViewOf } from '../../../framework/define.ts'

export const info: ViewOf<typeof command> = {
  print: (actor, style) =>
    pairLines([...identityPairs(actor, style), ...activityPairs(actor)], style).join('\n'),
}

type Pairs = (readonly [name: string, value: string])[]

function identityPairs(actor: Info, style: Style): Pairs {
  const notes = remarks(actor, style)
  return [
    ['path', style.paint('strong', style.safe(actor.path, 600))],
    ['definition', `${style.safe(actor.definition)}, version ${actor.version}`],
    ['status', `${style.status(actor.status)}${notes === '' ? '' : `, ${notes}`}`],
    ['node', style.safe(actor.node ?? '', 120)],
    ['thread', actor.thread === undefined ? '' : String(actor.thread)],
    ['up', actor.upMs === null ? '' : timeText(actor.upMs)],
    ['parent', style.safe(actor.parent, 600)],
    ['children', actor.children === 0 ? '' : String(actor.children)],
    ['messages', actor.messages.map((name) => style.safe(name, 60)).join(', ')],
    [
      'behaviours',
      actor.behaviours.length === 1 ? '' : `${actor.behaviours.join(', ')}; now ${actor.behaviour}`,
    ],
    [
      'restart',
      actor.status === 'passivated'
        ? ''
        : `${actor.restart}${actor.significant ? ', significant' : ''}; stops within ${actor.shutdownMs === null ? 'any time' : timeText(actor.shutdownMs)}`,
    ],
  ]
}

function activityPairs(actor: Info): Pairs {
  return [
    ['mailbox', `${actor.waiting} of ${actor.messagesMax} waiting, ${actor.overflow} when full`],
    [
      'accepted',
      `${actor.accepted} = ${actor.handled} handled + ${actor.waiting} waiting + ${actor.stashed} stashed + ${actor.inHand} in progress + ${actor.dead} dead`,
    ],
    ['refused', actor.refused === 0 ? '' : String(actor.refused)],
    ['timers', actor.timers === 0 ? '' : String(actor.timers)],
    ['watched by', actor.watchers === 0 ? '' : String(actor.watchers)],
    ['watches', actor.watching === 0 ? '' : String(actor.watching)],
    ['journal', journalText(actor)],
    ['entity', entityText(actor)],
  ]
}

function journalText({ journal }: Info): string {
  if (journal === null) return ''
  const { seq, epoch, letters, durableTimers } = journal
  return [
    epoch === 0 ? `record ${seq}` : `record ${seq}, epoch ${epoch}`,
    ...(letters === 0
      ? []
      : [`${letters} reliable ${letters === 1 ? 'message' : 'messages'} unacknowledged`]),
    ...(durableTimers === 0 ? [] : [`${durableTimers} durable ${durableTimers === 1 ? 'timer' : 'timers'}`]),
  ].join('; ')
}

function entityText({ entity }: Info): string {
  if (entity === null) return ''
  const kept = entity.keptAwakeBy === null ? '' : `; kept active by ${entity.keptAwakeBy}`
  return `passivates when idle for at most ${timeText(entity.idleMs)}${kept}`
}
