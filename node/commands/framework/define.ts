// The one declaration of a command, from which the console, CLI, HTTP routes, WebSocket calls and OpenAPI are derived.
import { Fault } from '../../../runtime/faults/fault.ts'
import { inputOf } from './input.ts'
import { usageOf } from './usage.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ConsoleContext, MainContext, RoutedContext } from './context.ts'
import type { FanOut, StreamFanOut } from './dispatch/fan-out.ts'
import type { Routing, StreamRouting } from './dispatch/routing.ts'
import type { View } from './format/view.ts'
import type { OfflineContext } from './offline-context.ts'
import type { Parameters, ParameterTable } from './parameters.ts'
import type { AnySignature, CommandMetadata } from './signature.ts'

/** A command with the input `I` and the result, or records, `D`. `run` takes the context `X`. */
export interface Command<I = unknown, D = unknown, X = never> extends AnySignature, Presentation<I, D> {
  readonly answers: 'once' | 'stream'
  /** Default `main`. */
  readonly runsIn?: 'main' | 'threads' | 'offline' | 'console'
  /** The schema of an app command's result, or of each record. */
  readonly result?: StandardSchemaV1 | undefined
  readonly across?: FanOut<I, D> | StreamFanOut<I, D>
  where?(input: I): Routing<D> | StreamRouting<D>
  subject?(input: I): string | undefined
  /** The input must come from `inputOf`. */
  run(input: I, context: X): unknown
}

interface Presentation<I, D> {
  /** Formats the result in the caller's terminal. A function loads it lazily, so that a server never does. */
  readonly view?: View<D, I> | (() => Promise<View<D, I>>) | undefined
  /** Formats the result where the command runs, for callers that do not have its code. */
  render?(result: D): string
  exitCode?(result: D): number
}

interface Single<I, D, X> {
  readonly answers?: 'once'
  /** Runs it on the nodes that its `node` parameter selects. */
  readonly across?: FanOut<I, D>
  /** The result must be JSON-serializable. */
  run(input: I, context: X): D | Promise<D>
}

interface Streamed<I, D, X> {
  readonly answers: 'stream'
  readonly across?: StreamFanOut<I, D>
  /** The caller must iterate the result, or its resources leak. */
  run(input: I, context: X): AsyncIterable<D>
}

type Either<I, D, X> = Single<I, D, X> | Streamed<I, D, X>

/** Where a command runs decides its context. `where` is not called on a node without threads. */
type Execution<I, D> =
  | ({ readonly runsIn?: 'main' } & Either<I, D, MainContext>)
  | ({ readonly runsIn: 'threads'; where(input: I): Routing<D> } & Single<I, D, RoutedContext>)
  | ({ readonly runsIn: 'threads'; where(input: I): StreamRouting<D> } & Streamed<I, D, RoutedContext>)
  | ({ readonly runsIn: 'offline' } & Either<I, D, OfflineContext>)
  | ({ readonly runsIn: 'console' } & Either<I, D, ConsoleContext>)

export type Declaration<I, D> = Omit<CommandMetadata, 'risk' | 'examples'> &
  Partial<Pick<CommandMetadata, 'risk' | 'examples'>> &
  Presentation<I, D> &
  Execution<I, D> & {
    readonly parameters?: Parameters<I>
    /** When it runs in a main thread: the actor whose node should run it. */
    subject?(input: I): string | undefined
  }

/** The type of a command's view. */
export type ViewOf<C> = C extends Command<infer I, infer D> ? View<D, I> : never

/** Validates a declaration and applies its defaults. @throws {Fault} `command-invalid` */
export function defineCommand<I, D>(declaration: Declaration<NoInfer<I>, NoInfer<D>>): Command<I, D> {
  const { name, role, http, run, parameters = {} } = declaration
  if (typeof role !== 'string') throw commandInvalid(name, 'it has no role')
  if (http?.path.startsWith('/') === false) throw commandInvalid(name, 'its HTTP path must begin with "/"')
  for (const [, key = ''] of http?.path.matchAll(/:(\w+)/g) ?? [])
    // The app decides whether Troupe adds the tenant, and checks that when it starts.
    if (!(key in parameters) && key !== 'tenant')
      throw commandInvalid(name, `":${key}" in its HTTP path is not a parameter`)
  if (typeof name !== 'string' || !/^[a-z][\w-]*( [a-z][\w-]*){0,2}$/.test(name))
    throw commandInvalid(name, 'the name must be one to three lower-case words')
  if (typeof declaration.summary !== 'string') throw commandInvalid(name, 'it has no summary')
  if (typeof run !== 'function') throw commandInvalid(name, 'run must be a function')
  checkDefaults(name, parameters)
  return {
    ...declaration,
    parameters,
    examples: declaration.examples ?? [usageOf({ name, parameters }).replace(/ \[--.*/, '')],
    answers: declaration.answers ?? (run.constructor.name === 'AsyncGeneratorFunction' ? 'stream' : 'once'),
    risk: declaration.risk ?? (role === 'view' || http?.method === 'GET' ? 'low' : 'high'),
  }
}

/** Warns of a default that a caller could not pass. Released programs use such values, as 0 for no limit. */
function checkDefaults(name: string, parameters: ParameterTable): void {
  for (const [key, parameter] of Object.entries(parameters)) {
    const { fallback, min, max, choices } = parameter
    if (fallback === undefined || fallback === null || (min ?? max ?? choices) === undefined) continue
    try {
      inputOf({ name, parameters: { [key]: parameter } }, { [key]: fallback })
    } catch (error) {
      if (!Fault.is(error)) throw error
      process.emitWarning(
        error.message.replace(`Cannot run "${name}":`, `In the command "${name}", the default of`),
      )
    }
  }
}

function commandInvalid(name: string, problem: string): Fault {
  return new Fault('command-invalid', `Cannot define the command "${name}": ${problem}`, {
    hint: 'See docs/integrate/apps.md.',
  })
}
