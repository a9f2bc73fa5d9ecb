// Runs commands for a caller: authorizes, validates, executes and audits. Every transport goes through it.
import { digestOf } from '../../runtime/durable/keys/digest.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { commandNamed } from './framework/names.ts'
import { system } from './framework/access.ts'
import { validateInput } from './framework/validate-input.ts'
import { withSender } from './built-in/actors/sender.ts'
import { withEncodedKey, withStoredKey } from './built-in/actors/plain-key.ts'
import { nestedInput, nestedScope } from './nested-call.ts'
import type { CommandNode } from './framework/context.ts'
import type { Access, AccessRequest, Admission, Caller } from './framework/access.ts'
import type { Command } from './framework/define.ts'
import type { Scope } from '../../runtime/cell/tenants/scope.ts'

/** Characters of an argument that are kept in an audit event. */
const auditedTextMax = 200

export interface CallOptions {
  /** Default: the system, which may do everything. */
  readonly caller?: Caller | undefined
  readonly signal?: AbortSignal | undefined
  readonly progress?: ((done: number, all: number) => void) | undefined
  /** Makes the call safe to retry: each ask and transaction of the command changes an entity once. */
  readonly idempotencyKey?: string | undefined
}

/** A command that is bound to its node, and to its app if it has one. */
export type BoundCommand = Command<
  unknown,
  unknown,
  {
    readonly caller: Caller
    readonly signal: AbortSignal
    readonly progress: (done: number, all: number) => void
    readonly idempotencyKey?: string | undefined
    readonly scope?: Scope | undefined
  }
> & {
  /** On a node with tenants, replaces the plain check of the role for an app's command. */
  admit?(caller: Caller, request: AccessRequest): Promise<Admission>
  /** Its input names the tenant in which it runs. */
  readonly takesTenant?: boolean
  /** Returns the input with a path in place of an app's name, or undefined if the command takes no names. */
  resolveName?(given: object, signal: AbortSignal): Promise<object> | undefined
}

export class CommandRunner {
  readonly #node: CommandNode
  readonly #access: Access
  readonly #added = new Map<string, BoundCommand>()
  #builtIn: Promise<readonly BoundCommand[]> | undefined

  constructor(node: CommandNode, access: Access) {
    this.#node = node
    this.#access = access
  }

  /** The commands of the started apps. */
  get added(): BoundCommand[] {
    return [...this.#added.values()]
  }

  add(command: BoundCommand): void {
    this.#added.set(command.name, command)
  }

  remove(name: string): void {
    this.#added.delete(name)
  }

  /** Built-in and app commands. An app's command hides a built-in one, so that a new built-in breaks no app. */
  async all(): Promise<BoundCommand[]> {
    this.#builtIn ??= bindBuiltIns(this.#node, this.#access)
    return [...(await this.#builtIn).filter(({ name }) => !this.#added.has(name)), ...this.added]
  }

  /** @throws {Fault} `command-unknown` */
  async find(name: string): Promise<BoundCommand> {
    return this.#added.get(name) ?? commandNamed(await this.all(), name)
  }

  /** @throws {Fault} `auth-required` `access-denied` */
  authorize(command: BoundCommand, given: object, caller: Caller): Promise<Admission> {
    return this.#admit(command, caller, accessRequest(command, this.#withPath(command, given)))
  }

  #admit(command: BoundCommand, caller: Caller, request: AccessRequest): Promise<Admission> {
    return (
      command.admit?.(caller, request) ?? this.#access.authorize(caller, request).then(() => ({ caller }))
    )
  }

  #withPath({ name }: BoundCommand, given: object): object {
    return this.#added.has(name) ? given : withEncodedKey(this.#node, given)
  }

  /** Checks a command's input without running it. @throws {Fault} `command-unknown`, and those of `inputOf` */
  async validate(name: string, given: object): Promise<BoundCommand> {
    const command = await this.find(name)
    await validateInput(command, given)
    return command
  }

  /** @throws {Fault} `command-streams` `auth-required` `access-denied`, those of `inputOf`, and the command's */
  async call(command: BoundCommand, given: object, options: CallOptions): Promise<unknown> {
    const { run, audit } = await this.#prepare(command, given, options)
    if (command.answers === 'stream') {
      throw new Fault('command-streams', `Cannot call "${command.name}": it returns a stream`, {
        hint: 'Use stream() instead of call().',
      })
    }
    try {
      const result: unknown = await run()
      audit(undefined)
      return result
    } catch (error) {
      const fault = Fault.wrap(error, 'command-failed', `Cannot run "${command.name}"`)
      audit(fault)
      throw fault
    }
  }

  /** Resolves once the request is accepted. A single result is a stream of one record. */
  async open(command: BoundCommand, given: object, options: CallOptions): Promise<AsyncIterable<unknown>> {
    const { run, audit } = await this.#prepare(command, given, options)
    async function* records(): AsyncGenerator {
      let fault: Fault | undefined
      try {
        const result: unknown = await run()
        yield* command.answers === 'stream' ? (result as AsyncIterable<unknown>) : [result]
      } catch (error) {
        fault = Fault.wrap(error, 'command-failed', `Cannot run "${command.name}"`)
        throw fault
      } finally {
        audit(fault)
      }
    }
    return records()
  }

  #userIds(
    { risk, parameters }: BoundCommand,
    input: Record<string, unknown>,
    known: Record<string, string | undefined> = {},
  ): Record<string, string | undefined> {
    const ids: Record<string, string | undefined> = {}
    if (risk !== 'high') return ids
    const { provider } = this.#access
    for (const name in parameters) {
      if (parameters[name]?.namesUser !== true) continue
      const user = input[name] as string
      ids[name] =
        known[name] ??
        (typeof user === 'string' && provider?.auditedId !== undefined ? provider.auditedId(user) : user)
    }
    return ids
  }

  async #prepare(
    command: BoundCommand,
    given: object,
    options: CallOptions,
  ): Promise<{ run(): unknown; audit(fault: Fault | undefined): void }> {
    const { signal = new AbortController().signal, progress = () => {} } = options
    let { caller = system } = options
    const outer = this.#node.runtime.host.tenancy?.scope
    if (outer !== undefined) given = nestedInput(outer, command, given)
    given = this.#withPath(command, given)
    // An anonymous caller is refused whatever the path, and must not cause lookups.
    const decoding =
      caller.kind === 'anonymous' || this.#added.has(command.name)
        ? undefined
        : withStoredKey(this.#node, given)
    if (decoding !== undefined) given = await decoding
    const resolving = caller.kind === 'anonymous' ? undefined : command.resolveName?.(given, signal)
    if (resolving !== undefined)
      given = await resolving.catch(async (fault: unknown) => {
        // The fault of an ambiguous name lists paths, which are not for a caller who may not run the command.
        await this.#access.authorize(caller, accessRequest(command, given))
        throw fault
      })
    const request = accessRequest(command, given)
    const admitted = await this.#admit(command, caller, request)
    caller = admitted.caller
    const scope = outer && nestedScope(outer, admitted.scope)
    const input = await validateInput(command, given)
    const key = options.idempotencyKey
    const tenant = scope?.kind === 'tenant' ? [scope.tenant] : []
    const idempotencyKey =
      key === undefined ? undefined : digestOf(JSON.stringify([caller.id, command.name, key, ...tenant]))
    const attempt = command.risk === 'high' ? this.#access.newAttempt() : undefined
    const run = (): unknown =>
      command.run(input, { caller, signal, progress, idempotencyKey, ...(scope && { scope }) })
    // A removed user has an id only before the command, and a new one only afterwards.
    const ids = this.#userIds(command, input)
    const audited = () => ({
      input: auditedInput(command, { ...input, ...this.#userIds(command, input, ids) }),
      ...(attempt !== undefined && { attempt }),
    })
    // A trace changes nothing, but shows much and may never end in an orderly way.
    if (command.role === 'trace' && command.risk !== 'high')
      this.#access.audit({ ...request, caller, details: audited() })
    return {
      run:
        attempt === undefined ? run : () => this.#access.recordIntent(request, caller, audited()).then(run),
      audit: (fault) => {
        if (command.risk !== 'high' || !this.#access.isAudited) return
        const details = { ...audited(), ...(fault && { fault: fault.code }) }
        this.#access.audit({ ...request, caller, details, outcome: fault === undefined ? 'ok' : 'failed' })
      },
    }
  }
}

async function bindBuiltIns(node: CommandNode, access: Access): Promise<BoundCommand[]> {
  const { builtInCommands } = await import('./built-in/registry.ts')
  const { runOnNode } = await import('./framework/dispatch/execute.ts')
  const { actorParameter, withResolvedName } = await import('./built-in/actors/resolve-name.ts')
  const bind = (command: Command): BoundCommand => ({
    ...command,
    resolveName: (given, signal) =>
      actorParameter(command) === undefined ? undefined : withResolvedName(node, command, given, signal),
    run: (input, context) =>
      runOnNode(node, command, withSender(command.name, input, context.caller), {
        ...context,
        authorizePath: (actor, action = command.name) =>
          access.authorize(context.caller, {
            ...accessRequest(command, { ...(input as object), actor }),
            action,
          }),
      }),
  })
  return builtInCommands.map(bind)
}

/** The resource is the first parameter that is an actor path. */
function accessRequest({ name, role, parameters }: Command | BoundCommand, given: object): AccessRequest {
  const input = given as Readonly<Record<string, unknown>>
  const path = input[Object.keys(parameters).find((key) => parameters[key]?.kind === 'path') ?? '']
  return { action: name, role, input, resource: typeof path === 'string' ? path : undefined }
}

/** Leaves out secrets, payloads and file contents. */
function auditedInput({ parameters }: BoundCommand, input: Record<string, unknown>): Record<string, unknown> {
  const audited: Record<string, unknown> = {}
  for (const [name, { kind, isSecret }] of Object.entries(parameters)) {
    const value = Array.isArray(input[name])
      ? input[name].filter((one) => typeof one !== 'object').join(', ')
      : input[name]
    if (value === undefined || isSecret === true || ['payload', 'json', 'content'].includes(kind)) continue
    audited[name] = typeof value === 'string' ? value.slice(0, auditedTextMax).toWellFormed() : value
  }
  return audited
}
