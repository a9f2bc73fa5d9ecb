// During a rollout, a client may use a command or message that only other nodes know, or read data that only they can
// read. Such a node decides about access and input itself; this node only vouches for the caller's identity.
import { definitionName, versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { toJson } from '../../platform/json/to-json.ts'
import { commandInput } from './command-input.ts'
import { Peers } from '../../apps/toolkit/peers.ts'
import type { CodeCatalog } from '../../cluster/releases/code-catalogs.ts'
import type { RequestGate } from '../../cluster/shutdown/request-gate.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { CommandMetadata } from '../../commands/framework/signature.ts'
import type { Node } from '../../node.ts'
import type { JsonObject } from './json.ts'

export interface ForwardedCall {
  readonly name: string
  readonly body: JsonObject
  readonly path?: unknown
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
  readonly listener: Pick<RequestGate, 'counts' | 'streamsEnding'>
  readonly gateway: {
    /** Authorizes and validates a message without sending it. */
    accept(
      action: ForwardedMessage['action'],
      body: JsonObject,
      caller: Caller,
      signal: undefined,
      isFromSeat?: boolean,
    ): Promise<{ readonly needsSeat: boolean }>
  }
  /** The fault that the caller may see. */
  report(error: unknown, caller: Caller): Fault
}

export class OtherReleases {
  readonly #node: Node
  readonly #peers: Peers

  constructor({ node, listener: { counts, streamsEnding }, gateway, report }: OtherReleasesDeps) {
    const { runner } = node.apps
    const peers = (this.#peers = new Peers(node, '$gateway', streamsEnding))
    this.#node = node
    peers.provide('check-message', async ({ action, body, caller, isFromSeat }: ForwardedMessage) => ({
      needsSeat: (await gateway.accept(action, body, caller, undefined, isFromSeat)).needsSeat,
    }))
    peers.provide(
      'call-command',
      async ({ name, body, path = {}, query = {}, caller, idempotencyKey }: ForwardedCall, signal) => {
        counts.active++
        try {
          const command = await runner.find(name)
          const input = await commandInput(command, { path, query, body })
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
    if (
      await this.#node.apps.runner.find(name).then(
        () => true,
        () => false,
      )
    )
      return undefined
    return await this.#remote(name, () => true)
  }

  /** Finds a node with newer types for a read that has met their data. @throws the read's error if there is none */
  async findReader({ name, isRead }: CommandMetadata, error: unknown): Promise<RemoteCommand> {
    if (isRead !== true || !Fault.is(error) || error.code !== 'definition-differs') throw error
    const own = [...(this.#node.cluster?.catalogs.own().messages.keys() ?? [])]
    const found = await this.#remote(name, ({ messages }) =>
      own.map(definitionName).some((type) => versionIn([...messages.keys()], type) > versionIn(own, type)),
    )
    if (found === undefined) throw error
    return found
  }

  async #remote(name: string, fits: (catalog: CodeCatalog) => boolean): Promise<RemoteCommand | undefined> {
    // A node that does not run an app at all is not meant to expose it.
    const found = await this.#find(
      (catalog) =>
        fits(catalog) &&
        catalog.commands.entries().some(([app, names]) => this.#node.apps.has(app) && names.includes(name)),
    )
    return found === undefined
      ? undefined
      : (call, signal) => this.#peers.run(found, 'call-command', { ...call, name }, signal)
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
      : ((await this.#peers.call<object | undefined>(found, 'check-message', message)) ?? {})
  }

  async #find(knows: (catalog: CodeCatalog) => boolean): Promise<string | undefined> {
    return (await this.#node.cluster?.catalogs.ofPeers())?.find(knows)?.member.name
  }
}
