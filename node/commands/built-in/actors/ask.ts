// ask: sends a message and waits for the reply.
import { operatorPayload } from './validate-message.ts'
import { throwAsReply } from '../../framework/dispatch/actor-home.ts'
import { actorUnknown, receiverAt } from '../../framework/dispatch/actor-lookup.ts'
import { duration, message, optionOr, path, payload } from '../../framework/parameters.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { defineCommand } from '../../framework/define.ts'
import { senderOptions } from './sender.ts'
import type { SentBy } from './sender.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { Command } from '../../framework/define.ts'

export interface AskInput {
  readonly actor: string
  readonly message: string
  readonly payload: unknown
  readonly timeout: number
}

export interface AskResult {
  readonly path: string
  readonly message: string
  /** Left out if the handler returned nothing. */
  readonly reply?: Plain
  readonly tookMs: number
}

export const ask: Command<AskInput, AskResult> = defineCommand({
  name: 'ask',
  summary: 'Send a message and wait for the reply.',
  details: 'After a timeout the outcome is unknown: the message may still be handled.',
  risk: 'high',
  role: 'operate',
  parameters: {
    actor: path('actor path'),
    message: message('message name'),
    payload: payload('a JSON5 literal; takes the rest of the line'),
    timeout: optionOr(duration('reply timeout; default 5s', { min: 1, max: 2_147_483_647 }), 5_000),
  },
  examples: ['ask clicks value', `ask hi greet 'Ada'`, 'ask clicks value --timeout 200ms'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor, wakes: true }),
  view: async () => (await import('./actors.view.ts')).ask,
  async run(input: AskInput & SentBy, { local, signal }) {
    const { definition } = receiverAt(local, input.actor)
    const { value, marks } = await operatorPayload({ ...input, definition }, signal)
    const ref = local.runtime.find(input.actor)
    if (ref === undefined) throw actorUnknown(local, input.actor)
    const { clock } = local.runtime.host
    const startMs = clock.now()
    const options = { timeoutMs: input.timeout, ...senderOptions(input, definition), ...marks }
    const reply = await unlessAborted(signal, ref.ask(input.message, value, options).catch(throwAsReply))
    const tookMs = Math.round((clock.now() - startMs) * 1_000) / 1_000
    const shown = local.operator.plain(reply, 'whole')
    return {
      path: ref.path,
      message: input.message,
      ...(shown === undefined ? {} : { reply: shown }),
      tookMs,
    }
  },
})
