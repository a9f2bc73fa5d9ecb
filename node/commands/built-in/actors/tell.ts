// tell: sends a message without waiting for a reply.
import { operatorPayload } from './validate-message.ts'
import { receiverAt } from '../../framework/dispatch/actor-lookup.ts'
import { message, path, payload } from '../../framework/parameters.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { defineCommand } from '../../framework/define.ts'
import { senderOptions } from './sender.ts'
import type { SentBy } from './sender.ts'
import type { Command } from '../../framework/define.ts'

export interface TellInput {
  readonly actor: string
  readonly message: string
  readonly payload: unknown
}

export interface TellResult {
  readonly path: string
  readonly message: string
  /**
   * Messages in its mailbox, this one included unless it is being handled already. An untrusted node knows this only of
   * its own actors.
   */
  readonly waiting?: number
}

export const tell: Command<TellInput, TellResult> = defineCommand({
  name: 'tell',
  summary: 'Send a message without waiting for a reply.',
  details: 'Use "why" and "dead" to see handler failures.',
  risk: 'high',
  role: 'operate',
  parameters: {
    actor: path('actor path'),
    message: message('message name'),
    payload: payload('a JSON5 literal; takes the rest of the line'),
  },
  examples: [
    'tell clicks increment 3',
    'tell clicks crash',
    'tell bank/ada deposit {amount: 5, note: "thanks"}',
  ],
  runsIn: 'threads',
  where: ({ actor, message: name, payload: value }) => ({
    in: 'home',
    path: actor,
    wakes: true,
    // The message travels as that of any ref, so the receiver's node applies its policy and filters.
    fromUntrusted({ runtime }) {
      refAt(runtime.host, actor).tell(name, value, { isExternal: true })
      return { path: actor, message: name }
    },
  }),
  view: async () => (await import('./actors.view.ts')).tell,
  async run(input: TellInput & SentBy, { local, signal }) {
    const { definition } = receiverAt(local, input.actor)
    const { value, marks } = await operatorPayload({ ...input, definition }, signal)
    // Validation is asynchronous, so the actor may have stopped or been replaced.
    const cell = receiverAt(local, input.actor)
    local.operator.tell(cell, input.message, value, { ...senderOptions(input, definition), ...marks })
    return { path: cell.path, message: input.message, waiting: cell.waiting }
  },
})
