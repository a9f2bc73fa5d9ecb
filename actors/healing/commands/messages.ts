// Commands for the messages that were set aside because their handlers hung.
import { inspect } from 'node:util'
import { deserialize } from 'node:v8'
import { Fault, defineCommand, param } from 'troupe'
import { removeMessage } from '../execute/set-aside.ts'
import { messagePayload } from '../knowledge/message-payload.ts'
import type { AppCommand } from 'troupe'
import type { Payload } from '../knowledge/message-payload.ts'
import type { SetAsideMessage } from '../knowledge/records.ts'
import type { Context } from './context.ts'

const parameters = { id: param.text('an ID from "healing messages"') }

export const messageCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'healing messages',
    summary: 'List the messages that were set aside because their handlers hung.',
    role: 'operate',
    async run(_, { app }: Context) {
      const rows = Array.from(await app.state.store.records('message'), async ([id, message]) => {
        const payload = await app.node.entity(messagePayload, id).ask('get')
        if (payload === undefined) return []
        return {
          id,
          at: new Date(message.atMs).toISOString(),
          actor: message.actor,
          message: message.name,
          sender: message.sender,
          payload: inspect(decode(payload), { depth: 8, breakLength: Infinity }),
          doubt: payload.doubt,
        }
      })
      return (await Promise.all(rows)).flat()
    },
  }),
  defineCommand({
    name: 'healing replay',
    summary: 'Send a message that was set aside again, and remove it once its handler has succeeded.',
    details:
      'The replay runs after the messages that were behind it, without the original sender or metadata, and ' +
      'repeats any outside calls that the handler made before it hung. It fails with replay-unsafe if the ' +
      'message may already have taken effect: its handler had persisted or saved, it was an ask that the caller ' +
      'may have retried, or an earlier replay failed or timed out. Then check the actor, and discard the ' +
      'message or add --force.',
    role: 'operate',
    parameters: {
      ...parameters,
      force: param.flag('replay it even if it may already have taken effect'),
      timeout: param.optionOr(
        param.duration('how long to wait for the handler', { min: 1, max: 3_600_000 }),
        60_000,
      ),
    },
    async run({ id, force, timeout }, context: Context) {
      const { app } = context
      const { actor, name } = await find(context, id)
      const stored = app.node.entity(messagePayload, id)
      const payload = await stored.ask('claim', { isForced: force })
      if (payload === undefined) throw messageUnknown(id)
      try {
        await app.ref(actor).ask(name, decode(payload), { timeoutMs: timeout })
      } catch (error) {
        // Any other failure may have come after the handler's first change.
        if (Fault.is(error) && error.code === 'actor-unknown' && error.message.includes(`"${actor}"`))
          await stored.ask('put', payload)
        throw error
      }
      await removeMessage(app.state, id, actor)
      return { replayed: id }
    },
  }),
  defineCommand({
    name: 'healing discard',
    summary: 'Delete a message that was set aside.',
    role: 'operate',
    parameters,
    async run({ id }, context: Context) {
      await removeMessage(context.app.state, id, (await find(context, id)).actor)
      return { discarded: id }
    },
  }),
]

function decode({ bytes }: Payload): unknown {
  return deserialize(Buffer.from(bytes, 'base64'))
}

async function find({ app }: Context, id: string): Promise<SetAsideMessage> {
  const message = (await app.state.store.records('message')).get(id)
  if (message !== undefined) return message
  throw messageUnknown(id)
}

function messageUnknown(id: string): Fault {
  return new Fault('set-aside-unknown', `Cannot find the message "${id}"`, {
    hint: 'List them with "healing messages".',
  })
}
