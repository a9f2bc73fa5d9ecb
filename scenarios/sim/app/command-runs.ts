// Lets a simulation observe each run of an app's commands.
import { replaceMember } from '../determinism-guard.ts'
import type { App } from '../../../node/apps/app.ts'
import type { AppCommandContext } from '../../../node/apps/app-command.ts'

export interface CommandRun {
  readonly name: string
  readonly input: unknown
  readonly context: AppCommandContext
  /** The app's own function. */
  readonly run: unknown
}

/** Called as a command begins. It returns the function to call at the command's end. */
export type CommandObserver = (run: CommandRun) => (outcome: 'returned' | 'threw', value: unknown) => void

/** A stream counts as ended once its function has returned it. */
export function observeCommands(apps: readonly App[], observers: readonly CommandObserver[]): Disposable {
  const undo = new DisposableStack()
  for (const command of new Set(apps.flatMap(({ spec }) => spec.commands ?? []))) {
    // An app may have frozen it.
    if (!Object.isExtensible(command)) continue
    const run = Reflect.get(command, 'run')
    const observed = (input: never, context: AppCommandContext): unknown => {
      const ends = observers.map((observe) => observe({ name: command.name, input, context, run }))
      const succeed = (value: unknown): void => ends.forEach((end) => end('returned', value))
      const fail = (error: unknown): void => ends.forEach((end) => end('threw', error))
      try {
        const result: unknown = Reflect.apply(run, command, [input, context])
        // The runtime awaits this promise too.
        if (result instanceof Promise) result.then(succeed, fail)
        else succeed(result)
        return result
      } catch (error) {
        fail(error)
        throw error
      }
    }
    undo.defer(replaceMember(command, 'run', observed))
  }
  return undo
}
