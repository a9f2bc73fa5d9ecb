// During a rollout, a client may use a command or message that only other nodes know. A node that knows it decides about
// access and input itself; this node only vouches for the caller's identity.
import { definitionName } from '../../../runtime/cluster/placement/hosting.ts'
import type { Fault } from '../../../runtime/fault.ts'
import { toJson } from '../../platform/to-json.ts'
import { commandInput } from './command-input.ts'
import type { Peers } from '../../apps/toolkit/peers.ts'
import type { CodeCatalog } from '../../cluster/releases/code-catalogs.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { Node } from '../../node.ts'
import type { JsonObject } from './json.ts'

export interface ForwardedCall {
  readonly name: string
  readonly body: JsonObject
  readonly query?: unknown
  readonly caller: Caller
  readonly idempotencyKey: string | undefined
}

/** Resolves with the result as JSON. */
export type RemoteCommand = (call: Omit<ForwardedCall, 'name'>, signal: AbortSignal) => Promise<string>

export interface ForwardedMessage {
  readonly isFromSeat?: boolean
  readonly action: 'ask' | 'tell'
  readonly body: JsonObject
  readonly caller: Caller
}

export interface OtherReleasesDeps {
  readonly node: Node
  readonly peers: Peers
  /** The requests that a stop waits for. */
  readonly counts: { active: number }
  /** Authorizes and validates a message without sending it. */
  check(message: ForwardedMessage): Promise<{ readonly needsSeat: boolean }>
  /** The fault that the caller may see. */
  report(error: unknown, caller: Caller): Fault
}

export class OtherReleases {
  readonly #deps: OtherReleasesDeps

  constructor(deps: OtherReleasesDeps) {
    const { node, peers, counts, check, report } = deps
    const { runner } = node.apps
    this.#deps = deps
    peers.provide('check-message', async (message: ForwardedMessage) => ({
      needsSeat: (await check(message)).needsSeat,
    }))
    peers.provide(
      'call-command',
      async ({ name, body, query = {}, caller, idempotencyKey }: ForwardedCall, signal) => {
        counts.active++
        try {
          const command = await runner.find(name)
          const input = await commandInput(command, { path: {}, query, body })
          return toJson(await runner.call(command, input, { caller, idempotencyKey, signal }))
        } catch (error) {
          throw report(error, caller)
        } finally {
          counts.active--
        }
      },
    )
  }

  /** Undefined unless this node lacks a command or read that another node has. */
  async findCommand(name: string): Promise<RemoteCommand | undefined> {
    const { node, peers } = this.#deps
    if (
      await node.apps.runner.find(name).then(
        () => true,
        () => false,
      )
    )
      return undefined
    // A node that does not run an app at all is not meant to expose it.
    const found = await this.#find(({ commands }) =>
      commands.entries().some(([app, names]) => node.apps.has(app) && names.includes(name)),
    )
    return found === undefined
      ? undefined
      : (call, signal) => peers.run(found, 'call-command', { ...call, name }, signal)
  }

  /**
   * This node still sends the message itself, so that it keeps its place among the client's other messages.
   * @returns undefined if no other node knows it @throws {Fault} that node's refusal
   */
  async check(
    definition: string,
    name: string,
    message: ForwardedMessage,
  ): Promise<{ readonly needsSeat?: boolean } | undefined> {
    const found = await this.#find(({ messages }) =>
      messages.entries().some(([one, names]) => definitionName(one) === definition && names.includes(name)),
    )
    return found === undefined
      ? undefined
      : ((await this.#deps.peers.call<object | undefined>(found, 'check-message', message)) ?? {})
  }

  async #find(knows: (catalog: CodeCatalog) => boolean): Promise<string | undefined> {
    return (await this.#deps.node.cluster?.catalogs.ofPeers())?.find(knows)?.member.name
  }
}
