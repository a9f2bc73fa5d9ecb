// mailbox: shows an actor's queued messages.
import { actorAt } from '../../../framework/dispatch/actor-lookup.ts'
import { count, optionOr, path } from '../../../framework/parameters.ts'
import { unwrapped } from '../../../../../runtime/protocol/call-message.ts'
import { defineCommand } from '../../../framework/define.ts'
import type { Overflow } from '../../../../../runtime/definitions/actor.ts'
import type { Envelope } from '../../../../../runtime/protocol/envelope.ts'
import type { Plain } from '../../../../platform/json/plain.ts'
import type { ThreadContext } from '../../../framework/context.ts'
import type { Command } from '../../../framework/define.ts'

export interface MailboxInput {
  readonly actor: string
  readonly peek: number
}

export interface QueuedMessage {
  /** 1-based queue position. */
  readonly position: number
  readonly message: string
  /** The sending actor's path; empty for others. */
  readonly from: string
  readonly kind: 'tell' | 'ask' | 'timer'
  readonly payload: Plain
}

export interface MailboxView {
  readonly path: string
  readonly waiting: number
  readonly stashed: number
  readonly messagesMax: number
  readonly overflow: Overflow
  /** Senders waiting for mailbox capacity. */
  readonly offers: number
  readonly messages: readonly QueuedMessage[]
}

export const mailbox: Command<MailboxInput, MailboxView> = defineCommand({
  name: 'mailbox',
  summary: "Show an actor's queued messages in delivery order.",
  risk: 'low',
  role: 'view',
  parameters: {
    actor: path('actor path'),
    peek: optionOr(count('messages to show; default 10', { min: 0, max: 1_000 }), 10),
  },
  examples: ['mailbox clicks', 'mailbox clicks --peek 100'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor }),
  view: async () => (await import('./mailbox.view.ts')).mailbox,
  run({ actor, peek }, { local }) {
    const cell = actorAt(local, actor)
    const rare = cell.extrasIfAny
    return {
      path: cell.path,
      waiting: cell.waiting,
      stashed: rare?.stash?.length ?? 0,
      messagesMax: cell.definition.messagesMax,
      overflow: cell.definition.overflow,
      offers: rare?.offers?.size ?? 0,
      messages: cell.mailbox.peek(peek).map((envelope, index) => waitingOf(local, envelope, index + 1)),
    }
  },
})

function waitingOf(local: ThreadContext, envelope: Envelope, position: number): QueuedMessage {
  const isTimer = envelope.origin !== undefined && envelope.from === envelope.to
  return {
    position,
    message: unwrapped(envelope).name,
    from: envelope.from?.path ?? '',
    kind: isTimer ? 'timer' : envelope.origin === undefined ? 'tell' : 'ask',
    payload: local.operator.plain(unwrapped(envelope).payload) ?? null,
  }
}
