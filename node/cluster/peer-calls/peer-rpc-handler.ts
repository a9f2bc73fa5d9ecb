// Validates, authorizes and dispatches RPCs and control messages from other nodes.
import { textInput } from '../../hosting/thread-rpc/rpc-table.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { definePeerCall } from './peer-call.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { ChildOptions } from '../../../runtime/definitions/supervision.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { LinkRpcHandler } from '../../../transports/rpc/link-rpc.ts'
import type { OnLoss } from '../../../runtime/cluster/state/home.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { NodeDirectory } from '../../hosting/directory/node-directory.ts'
import type { CommandRequest } from '../../hosting/thread-rpc/command-protocol.ts'
import type { PeerCall } from './peer-call.ts'
import type { PeerCalls } from './peer-calls.ts'

export interface RemoteSpawnRequest {
  readonly definition: string
  readonly version: number
  readonly name: string | undefined
  readonly args: readonly unknown[]
  readonly options: ChildOptions
  readonly onLoss: OnLoss
  readonly isSingleton?: boolean | undefined
  /** Path of a remote actor whose termination stops this root. */
  readonly owner?: string | undefined
}

export const pingCall: PeerCall<null, null> = definePeerCall('ping', { callers: 'any', parse: () => null })
/** Answers with the root's path. */
export const spawnCall: PeerCall<RemoteSpawnRequest, string> = definePeerCall('spawn', {
  callers: 'any',
  parse: parseSpawnRequest,
})
/** Answers with JSON text. The caller sends it as it does to a thread, through `ThreadCalls`. */
const commandCall = definePeerCall<CommandRequest, string>('verb', {
  callers: 'trusted',
  parse: parseCommandRequest,
})

export interface PeerRpcHandlerDeps {
  readonly calls: PeerCalls
  readonly directory: NodeDirectory
  readonly carriedWatches?: NodeDirectory['carriedWatches']
  /** The member on the other side of a link. */
  member(node: number): Member | undefined
  /** Whether a definition may run on, and be accepted from, untrusted nodes. */
  goesAnywhere(definition: string): boolean
  /** Starts a root here. @returns its path @throws {Fault} those of a spawn */
  spawn(request: RemoteSpawnRequest, member: number): Promise<string>
  /** Whether a node may report an actor's termination: it hosts the actor, or the home is unknown. */
  mayTell(node: number, path: string): boolean
  /**
   * Runs an admin command on this node.
   * @returns JSON text
   */
  verb(order: CommandRequest, member: number): Promise<string>
  /** @throws {Fault} an outage while the node is starting, when it may lack a method only for now */
  checkStarted?(): void
  /** Reports an unknown, malformed or forbidden request. */
  refused(node: number, method: string): void
}

export class PeerRpcHandler implements LinkRpcHandler {
  readonly #deps: PeerRpcHandlerDeps

  constructor(deps: PeerRpcHandlerDeps) {
    this.#deps = deps
    deps.calls.serve(pingCall, () => null)
    deps.calls.serve(spawnCall, (request, member) => {
      // As with moves, the definition decides whether an untrusted node may spawn it.
      if (!deps.goesAnywhere(request.definition)) this.#checkTrust(-member, 'spawn')
      return deps.spawn(request, member)
    })
    deps.calls.serve(commandCall, (order, member) => {
      deps.checkStarted?.()
      return deps.verb(order, member)
    })
  }

  call({ thread: node }: Link, name: string, input: unknown): unknown {
    const method = this.#deps.calls.find(name)
    if (method !== undefined) {
      if (method.callers === 'trusted') this.#checkTrust(node, name)
      return method.handle(this.#checked(node, name, method.parse(input)), -node) ?? null
    }
    this.#deps.checkStarted?.()
    this.#deps.refused(node, name)
    throw new Fault('call-unknown', 'Cannot handle a call from another node: the method is unknown', {
      hint: 'Run the same version on all nodes of the cluster.',
    })
  }

  control(link: Link, method: string, input: unknown): void {
    if (!this.#handleControl(link.thread, method, input)) this.#deps.refused(link.thread, method)
  }

  #handleControl(node: number, method: string, input: unknown): boolean {
    const { directory } = this.#deps
    const { watcher, path, exit: how, id, claim: since } = Object(input) as Record<string, unknown>
    const exit = parseExit(how)
    const claim = typeof since === 'number' ? since : undefined
    switch (method) {
      case 'observe':
        if (typeof path !== 'string' || typeof id !== 'number') return false
        directory.watches.watchFor(node, { path, id, claim })
        return true
      case 'unobserve':
        if (typeof input === 'string') directory.unwatch(input, { thread: node, id: 0 })
        return typeof input === 'string'
      case 'ended':
        if (typeof path !== 'string' || typeof id !== 'number' || exit === undefined) return false
        directory.watches.reported(node, { path, exit, id, claim })
        return true
      case 'tell-end':
        if (typeof watcher !== 'string' || typeof path !== 'string' || exit === undefined) return false
        return this.#forwardExit(node, watcher, path, exit)
      default:
        return false
    }
  }

  /** Only a trusted node may pass on another node's exit, and only to a watcher that has just moved. */
  #forwardExit(node: number, watcher: string, path: string, exit: Exit): boolean {
    const { directory, mayTell } = this.#deps
    const member = this.#deps.member(node)
    const isCarried = this.#deps.carriedWatches?.has({ watcher, path }) === true
    const mayPassOn = isCarried && member !== undefined && isTrusted(member)
    if (!mayPassOn && !mayTell(node, path)) return false
    if (isCarried) this.#deps.carriedWatches?.forwarded({ watcher, path }, exit)
    else directory.tellEnd(watcher, path, exit)
    return true
  }

  #checked<T>(node: number, method: string, input: T | undefined): T {
    if (input !== undefined) return input
    this.#deps.refused(node, method)
    throw new Fault('call-invalid', `Cannot do "${method}" for another node: the request is malformed`, {
      hint: 'Run the same version on all nodes of the cluster.',
    })
  }

  /**
   * Untrusted nodes (`local`, `proxy`) may send messages and spawn unrestricted definitions, but not administer
   * other nodes.
   */
  #checkTrust(node: number, method: string): void {
    const member = this.#deps.member(node)
    if (member !== undefined && isTrusted(member)) return
    this.#deps.refused(node, method)
    throw new Fault(
      'call-forbidden',
      `Cannot do this from a node of the kind "${member?.kind ?? 'unknown'}": only a trusted node may make the call "${method}"`,
      { hint: hints[method] ?? 'Use the console of an initial or trusted node.' },
    )
  }
}

const hints: Readonly<Record<string, string>> = {
  spawn: "Spawn it on an initial or trusted node, or set moves: 'anywhere' in its definition.",
}

const causes: ReadonlySet<unknown> = new Set<Exit['cause']>([
  'stopped',
  'failed',
  'killed',
  'node-lost',
  'never-existed',
  'superseded',
])

/** Returns a sanitized copy, or undefined if invalid. Watchers rely on the shape. */
function parseExit(value: unknown): Exit | undefined {
  const { cause, fault } = Object(value) as Record<string, unknown>
  if (!isCause(cause)) return undefined
  if (fault === undefined || fault === null) return cause === 'failed' ? undefined : { cause }
  const { code, message, hint } = Object(fault) as Record<string, unknown>
  const isFault = [code, message, hint].every((one) => typeof one === 'string')
  // `Fault.from` drops any other invalid fields.
  return isFault ? { cause, fault: Fault.from(fault as FaultRecord).toJSON() } : undefined
}

function isCause(value: unknown): value is Exit['cause'] {
  return causes.has(value)
}

function parseSpawnRequest(input: unknown): RemoteSpawnRequest | undefined {
  const { definition, version, name, args, options, onLoss, isSingleton, owner } = Object(input) as Record<
    string,
    unknown
  >
  if (typeof definition !== 'string' || typeof version !== 'number' || !Array.isArray(args)) return undefined
  if ([name ?? '', owner ?? ''].some((path) => typeof path !== 'string')) return undefined
  if (typeof options !== 'object' || options === null) return undefined
  if (!losses.has(onLoss)) return undefined
  // Their contents are validated at the point of use.
  const rest = { name: textInput(name), owner: textInput(owner), isSingleton: isSingleton === true }
  // `onLoss` was checked above.
  return { definition, version, args, options, onLoss: onLoss as OnLoss, ...rest }
}

const losses: ReadonlySet<unknown> = new Set<OnLoss>(['rehome', 'wait', 'stop', 'follow'])

const acts: ReadonlySet<unknown> = new Set<CommandRequest['act']>(['run', 'open', 'next', 'cancel'])

function parseCommandRequest(input: unknown): CommandRequest | undefined {
  const { act, id, name } = Object(input) as Record<string, unknown>
  if (!acts.has(act) || typeof id !== 'number') return undefined
  if ((act === 'run' || act === 'open') && typeof name !== 'string') return undefined
  // The command validates the remaining fields, as it does for console input.
  return input as CommandRequest
}
