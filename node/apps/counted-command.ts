// Counts the outcome of each call of an app's command.
import { hideIfNested } from '../../runtime/faults/nested-faults.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { classifyAppFault } from '../../runtime/handlers/look-alikes.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { Operation } from '../../runtime/cell/diagnostics/operations.ts'
import type { AppCommand, AppCommandContext } from './app-command.ts'

export async function runCounted(
  host: Host,
  command: AppCommand,
  input: unknown,
  context: AppCommandContext,
): Promise<unknown> {
  const meter = host.operations
  const isStream = command.answers === 'stream'
  const operation = meter.beginCommand(command.name, !isStream)
  if (context.caller.kind !== 'system' && !command.name.startsWith('inspector '))
    meter.load?.note(undefined, { caller: context.caller.id })
  const fail = (error: unknown): never => {
    classifyAppFault(error, host, host.name)
    // Nobody reads the fault of a cancelled call, and a hidden fault would be logged.
    if (!context.signal.aborted) hideIfNested(error)
    // A shared read that turns out to need its caller ends with this code, and runs again for each watcher.
    const isRepeated = 'watched' in context && Fault.is(error) && error.code === 'access-lost'
    if (!context.signal.aborted && !isRepeated)
      operation.end(Fault.wrap(error, 'command-failed', `Cannot run "${command.name}"`))
    throw error
  }
  try {
    if (isStream)
      return counted((await command.run(input, context)) as AsyncIterable<unknown>, operation, fail)
    const result = await command.run(input, context)
    operation.end()
    return result
  } catch (error) {
    return fail(error)
  }
}

/** A reader that stops early has got what it wanted. */
async function* counted(
  records: AsyncIterable<unknown>,
  operation: Operation,
  fail: (error: unknown) => never,
): AsyncGenerator {
  try {
    yield* records
  } catch (error) {
    fail(error)
  } finally {
    operation.end()
  }
}
