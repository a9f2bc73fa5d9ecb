// Finds and checks the command or the message that a request or a stream names.
import { renderOutput } from '../../../../commands/framework/description.ts'
import { readName } from '../../client-message.ts'
import { asObject, checkDepth } from '../../json.ts'
import { isForUsers } from '../../../../cluster/shutdown/request-gate.ts'
import { readCodec } from '../../value-codec.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { Command } from '../../../../commands/framework/define.ts'
import type { AcceptedMessage } from '../../client-message.ts'
import type { JsonObject } from '../../json.ts'
import type { OtherReleases } from '../../other-releases.ts'
import type { Operation, Session } from './operation.ts'

export interface CommandCall {
  readonly name: string
  readonly input: JsonObject
  readonly options: {
    readonly caller: Caller
    readonly idempotencyKey: string | undefined
    readonly signal: AbortSignal
    readonly progress: (done: number, all: number) => void
  }
  /** Set if only a node with another release can run the command. */
  readonly elsewhere: Awaited<ReturnType<OtherReleases['findCommand']>>
}

export async function admitCommand(
  operation: Operation,
  { context, login, output }: Session,
): Promise<CommandCall> {
  const { id, frame, controller } = operation
  const { input: given = {}, idempotencyKey: key, render } = frame
  checkDepth(given)
  const input = asObject(given)
  const caller = login.withAddress(await login.admit(operation))
  const idempotencyKey = key === undefined ? undefined : readName('idempotencyKey', key)
  const name = readName('name', frame['name'])
  const elsewhere = await context.otherReleases?.findCommand(name)
  const progress = (done: number, all: number): void => output.send({ type: 'progress', id, done, all })
  const options = { caller, progress, idempotencyKey, signal: controller.signal }
  return { name, input, options, elsewhere: render === true ? undefined : elsewhere }
}

export async function findCommand(name: string, session: Session): Promise<Command> {
  const { runner } = session.context.node.apps
  const command = await runner.find(name)
  if (isForUsers(command)) session.hasAppTraffic ||= runner.added.includes(command)
  return command
}

export function shownOutput({ render }: JsonObject, command: Command, data: unknown): unknown {
  return render === true ? renderOutput(command, data) : data
}

export function acceptMessage(
  operation: Operation,
  { context, login, intake }: Session,
): Promise<{ caller: Caller; message: AcceptedMessage }> {
  const { frame, controller } = operation
  const { type, input: given = {} } = frame
  const input = asObject(given)
  const codec = (operation.codec = readCodec(frame['codec'] ?? input['codec']))
  return intake.take(frame, async (order) => {
    const caller = await login.admit(operation)
    const accepted = await (type === 'tell'
      ? context.gateway.accept('tell', input, caller, controller.signal)
      : context.gateway.accept('ask', input, caller))
    return { caller, message: Object.assign(accepted, { codec, order }) }
  })
}
