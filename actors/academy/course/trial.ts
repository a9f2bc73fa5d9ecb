// Sends one test event to code in a private room.
import { Fault, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { missingFunction } from '../avatar/explain.ts'
import { avatarMemoryBytesMax, handlers, sampleEvents } from '../avatar/protocol.ts'
import { fail } from '../text.ts'
import { show, showActions } from './checks.ts'
import { PrivateRoom } from './private-room.ts'
import type { InputOf } from 'troupe'
import type { Code } from '../avatar/protocol.ts'

export const trialParameters = {
  event: param.optionOr(param.choice('function to call', handlers), 'onStart'),
  data: param.option(jsonCheckedLater("the event's fields; default: an example")),
  memory: param.option(jsonCheckedLater('memory before the event; default: what onStart leaves')),
}

export type TrialInput = InputOf<typeof trialParameters>

export interface Trial {
  /** The console output, the actions and the timers, as lines. */
  readonly output: readonly string[]
  readonly memory: unknown
  readonly error?: string | undefined
}

export async function tryCode(
  code: Code,
  { event, data, memory }: TrialInput,
  heapBytes?: number,
): Promise<Trial> {
  const room = new PrivateRoom(code, heapBytes)
  if (memory !== undefined) room.state = { memory: JSON.stringify(memory), timers: [] }
  if (room.state.memory.length > avatarMemoryBytesMax)
    fail('input-invalid', `memory has more than ${avatarMemoryBytesMax} bytes`, 'Pass less.')
  let error: string | undefined
  try {
    if (event !== 'onStart' && memory === undefined) await room.run({ handler: 'onStart', data: {} })
    room.clear()
    if (event !== 'onStart' && !(await room.has(event))) error = missingFunction(event, code)
    else await room.run({ handler: event, args: [data ?? sampleEvents[event]] })
  } catch (fault) {
    if (!Fault.is(fault) || fault.code !== 'code-failed') throw fault
    error = fault.message
  }
  const { logs, actions } = room.output
  const timers = room.state.timers.map(
    ({ name, dueMs, everyMs }) => `${everyMs > 0 ? 'every' : 'after'}(${dueMs}, ${show(name)})`,
  )
  const output = [
    ...logs,
    ...[...actions.map((action) => showActions([action])), ...timers].map((line) => `→ ${line}`),
  ]
  return { output, memory: JSON.parse(room.state.memory), error }
}

export function showTrial({ output, memory, error }: Trial): string {
  return [...output, error ?? `memory: ${show(memory)}`].join('\n')
}
