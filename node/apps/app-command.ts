// The public form of `defineCommand`, which infers a command's input from its parameters and gives it its app.
import { defineCommand as define } from '../commands/framework/define.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { Command, Declaration } from '../commands/framework/define.ts'
import type { HttpBinding, Risk, Role } from '../commands/framework/signature.ts'
import type { InputOf, ParameterTable } from '../commands/framework/parameters.ts'
import type { AppNode } from './app-node.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { AppContext } from './app-context.ts'
import type { CliContext } from '../commands/framework/offline-context.ts'

export interface AppCommandContext<C = unknown, S = unknown> {
  readonly app: AppContext<C, S>
  readonly node: AppNode
  readonly caller: Caller
  /** The tenant in which it runs. Empty if it runs in none or in all. */
  readonly tenant: string
  /** The caller's roles in that tenant, with all that they include. */
  readonly tenantRoles: readonly string[]
  /** Aborts when the caller cancels or disconnects. */
  readonly signal: AbortSignal
  readonly progress: (done: number, all: number) => void
  /** The same in every attempt of a call, and scoped by caller and command. Use it for new ids and outside services. */
  readonly idempotencyKey?: string | undefined
}

/** A command's result, or one record of its stream. */
type ResultOf<R> = R extends AsyncIterable<infer T> ? T : Awaited<R>

/** `X` is the context that `run` receives. */
export interface CommandSpec<P, R, X> {
  /** One to three lower-case words. */
  readonly name: string
  /** One imperative sentence. */
  readonly summary: string
  readonly details?: string
  readonly examples?: readonly string[]
  readonly parameters?: P
  /** Default `stream` if `run` is an async generator function. */
  readonly answers?: 'once' | 'stream'
  run(input: InputOf<P>, context: X): R
  /** Formats a result or record for a terminal. Default: a table or key-value lines. */
  render?(result: ResultOf<R>): string
  /** Any value but 0 makes the CLI exit with 1. */
  exitCode?(result: ResultOf<R>): number
}

export interface AppCommandSpec<P, R, C, S, N extends string = string> extends CommandSpec<
  P,
  R,
  AppCommandContext<C, S>
> {
  readonly name: N
  /** The schema of the result, or of each record. OpenAPI shows it, and the caller receives what it outputs. */
  readonly result?: StandardSchemaV1 | undefined
  /** With one of the tenants' roles, the input gets `tenant`, and the command runs there. With a global role, it runs in no tenant. */
  readonly role: Role
  /** For a global role. `any` runs it in the tenant that the input names, for non-members too. `all` lets it reach every tenant. */
  readonly tenant?: 'any' | 'all'
  /** `high` commands are audited. Default `low` for the role `view` and for GET routes, otherwise `high`. */
  readonly risk?: Risk
  readonly http?: HttpBinding
  readonly isHidden?: boolean
}

export interface AppCommand<T = unknown> extends Command<unknown, unknown, AppCommandContext> {
  /** Phantom field for `connect<typeof app>`. */
  readonly types?: T
}
export type CliCommand = Command<unknown, unknown, CliContext>

/**
 * Defines a command for an app's `commands`. It runs on the main thread of the node that receives the request.
 * @throws {Fault} `command-invalid`
 */
export function defineCommand<
  P extends ParameterTable,
  R,
  C = unknown,
  S = unknown,
  N extends string = string,
  O = never,
>(
  spec: AppCommandSpec<P, R, C, S, N> & { readonly result?: StandardSchemaV1<unknown, O> | undefined },
): AppCommand<{ name: N; parameters: P; result: [O] extends [never] ? ResultOf<R> : O }> {
  const command = define({ ...spec, runsIn: 'main' } as Declaration<unknown, unknown>)
  return spec.result === undefined ? command : withCheckedResult(command, spec.result)
}

function withCheckedResult(command: Command, schema: StandardSchemaV1): Command {
  const checked = async (result: unknown): Promise<unknown> => {
    const outcome = await schema['~standard'].validate(result)
    if (outcome.issues === undefined) return outcome.value
    const [{ path = [], message } = { message: 'it is invalid' }] = outcome.issues
    const where = path.map((step) => String(typeof step === 'object' ? step.key : step)).join('.')
    throw new Fault(
      'command-failed',
      `The result of "${command.name}" does not match its schema at "${where}": ${message}`,
      {
        hint: 'The command has run. Fix its run function or its result schema.',
        outcome: 'unknown',
      },
    )
  }
  async function* stream(input: unknown, context: never): AsyncGenerator {
    for await (const record of (await command.run(input, context)) as AsyncIterable<unknown>)
      yield await checked(record)
  }
  const once = async (input: unknown, context: never): Promise<unknown> =>
    await checked(await command.run(input, context))
  return { ...command, run: command.answers === 'stream' ? stream : once }
}

/** Defines a command that runs in the CLI's process without a node. @throws {Fault} `command-invalid` */
export function defineCliCommand<P extends ParameterTable, R>(
  spec: CommandSpec<P, R, CliContext>,
): CliCommand {
  return define({ ...spec, runsIn: 'offline', role: 'public', risk: 'low' } as Declaration<unknown, unknown>)
}
