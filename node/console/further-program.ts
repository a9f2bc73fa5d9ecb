// Subcommand groups from higher layers, such as `troupe scenario`, injected by the entry point.
import { FamilyProgram } from './family-program.ts'
import { showAnswer } from './showing.ts'
import type { ExitCode, Outcome } from './outcome.ts'
import type { FamilySurroundings, FamilyTask } from './family-program.ts'
import type { SessionOptions } from './session.ts'
import type { Signature, VerbContext } from '../verbs/verb.ts'
import type { Style } from './style.ts'
import type { Surface } from './showing.ts'
import type { View } from './command.ts'

export interface FurtherProgram {
  /** The first word of all its tasks. */
  readonly name: string
  /** What `troupe --help` says of it, after `"troupe NAME --help"`. */
  readonly tells: string
  /** Loads the tasks lazily. */
  load(): Promise<readonly FurtherTask[]>
}

export interface FurtherTask extends FamilyTask {
  /** The input has gone through `inputOf` with the task's parameters. */
  show(input: Readonly<Record<string, unknown>>, surface: Surface): Promise<Outcome>
}

/** A task definition. Its name omits `troupe`: `scenario run`. */
export interface FurtherVerb<I, D> extends Signature<I> {
  run(input: I, context: VerbContext, surface: Surface): Promise<D>
}

/** Binds a task to its view. `--json` bypasses the view. */
export function furtherTask<I, D>(verb: FurtherVerb<I, D>, view: View<D>): FurtherTask {
  const { name, examples } = verb
  return {
    ...verb,
    name: `troupe ${name}`,
    command: name,
    examples: examples.map((example) => `troupe ${example}`),
    show: (input, surface) => {
      // The casts are safe: `run` receives validated input, and the view receives the result of `run`.
      const command = {
        name,
        print: (data: unknown, style: Style) => view.print(data as D, style),
        isNo: (data: unknown) => view.isNo?.(data as D) ?? false,
      }
      const run = (context: VerbContext): Promise<D> => verb.run(input as I, context, surface)
      // Wait for the task even after cancellation: it may have child processes to stop.
      const patient = { ...surface, signal: new AbortController().signal }
      return showAnswer({ command, run: (context) => run({ ...context, signal: surface.signal }) }, patient)
    },
  }
}

export async function runFurtherProgram(
  { name, load }: FurtherProgram,
  options: SessionOptions,
  surroundings: FamilySurroundings,
): Promise<ExitCode> {
  const family = {
    name,
    operands: '…',
    tasks: await load(),
    perform: (task: FurtherTask, input: Readonly<Record<string, unknown>>, surface: Surface) =>
      task.show(input, surface),
  }
  return await new FamilyProgram(family, options, surroundings).run()
}
