// ask: sends a message and waits for the reply.
import { operatorPayload } from './validate-message.ts'
import { throwAsReply } from '../../framework/dispatch/actor-home.ts'
import { actorUnknown, receiverAt } from '../../framework/dispatch/actor-lookup.ts'
import { duration, message, optionOr, path, payload } from '../../framework/parameters.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { defineCommand } from '../../framework/define.ts'
import { senderOptions } from './sender.ts'
import type { AskOptions } from '../../../../runtime/definitions/actor.ts'
import type { LocalRef } from '../../../../runtime/messaging/ref.ts'
import type { RoutedContext } from '../../framework/context.ts'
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
  where: (input) => ({
    in: 'home',
    path: input.actor,
    wakes: true,
    // The message travels as that of any ref, so the receiver's node applies its policy and filters.
    fromUntrusted: (local, { signal }) =>
      askRef(
        { ...input, ref: refAt(local.runtime.host, input.actor), options: { isExternal: true } },
        { local, signal },
      ),
  }),
  view: async () => (await import('./actors.view.ts')).ask,
  async run(input: AskInput & SentBy, { local, signal }) {
    const { definition } = receiverAt(local, input.actor)
    const { marks } = await operatorPayload({ ...input, definition }, signal)
    const ref = local.runtime.find(input.actor)
    if (ref === undefined) throw actorUnknown(local, input.actor)
    const options = { ...senderOptions(input, definition), ...marks }
    return await askRef({ ...input, ref, options }, { local, signal })
  },
})

async function askRef(
  { ref, options, ...input }: AskInput & { readonly ref: LocalRef; readonly options: AskOptions },
  { local, signal }: RoutedContext,
): Promise<AskResult> {
  const { clock } = local.runtime.host
  const startMs = clock.now()
  const asked = ref.ask(input.message, input.payload, { timeoutMs: input.timeout, ...options })
  const reply = await unlessAborted(signal, asked.catch(throwAsReply))
  const tookMs = Math.round((clock.now() - startMs) * 1_000) / 1_000
  const shown = local.operator.plain(reply, 'whole')
  return { path: ref.path, message: input.message, ...(shown === undefined ? {} : { reply: shown }), tookMs }
}
