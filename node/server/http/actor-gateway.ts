// Authorizes and validates clients' messages and subscriptions against what the apps expose.
import { decide } from '../../apps/access-decision.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { decodeKey, entityPath } from '../../../runtime/contracts/entity-key.ts'
import { timeoutMsDefault } from '../../../runtime/protocol/ask-timeout.ts'
import { isPath } from '../../../runtime/contracts/path.ts'
import { validateMessage } from '../../commands/built-in/actors/validate-message.ts'
import { statusForUser } from '../../features/workflows/operator/user-status.ts'
import { bodyOfWorkflow } from '../../features/workflows/workflow.ts'
import { acceptedFrom, answerAsk, readMessage, refuseKey } from './client-message.ts'
import { listenWithKeys } from '../../features/patterns/topic.ts'
import { SeatGuard } from './live/seat-guard.ts'
import { encodeReply } from './value-codec.ts'
import { pingName } from '../../../runtime/protocol/system-messages.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { SelfChecks } from '../../apps/self-checks.ts'
import { requireSchema } from '../../apps/user-payloads.ts'
import { admitsByHandler } from '../../apps/room-doors.ts'
import { checkSeat, seatMissing } from '../../features/rooms/admission.ts'
import type { Rule } from '../../apps/access-rules.ts'
import type { CheckOccasion } from '../../apps/self-checks.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { SocketSeats } from './live/seat-guard.ts'
import type { Subject } from './live/delivery-guard.ts'
import type { Node } from '../../node.ts'
import type { AcceptedMessage } from './client-message.ts'
import type { OtherReleases } from './other-releases.ts'
import type { JsonObject } from './json.ts'

/** The longest timeout of an ask. A stream without a timeout ends with its client or its actor. */
const untimedMs = 2 ** 31 - 1
const neverAborted = new AbortController().signal

type SentMessage = Pick<AcceptedMessage, 'path' | 'message' | 'payload'>

export class ActorGateway {
  otherReleases: OtherReleases | undefined
  readonly #node: Node

  constructor(node: Node) {
    this.#node = node
  }

  /** @throws {Fault} `request-invalid` `auth-required` `access-denied` `actor-unknown` `message-unknown` `payload-refused` */
  async accept(
    action: 'ask' | 'tell',
    body: JsonObject,
    caller: Caller,
    signal: AbortSignal = neverAborted,
    isFromSeat: boolean = false,
  ): Promise<AcceptedMessage> {
    const { apps, runtime } = this.#node
    const request = readMessage(body)
    const { path, message, payload } = request
    if (action === 'tell') refuseKey(request, 'a tell')
    const lacking = this.otherReleases && this.#knownDefinition(path)
    const checked =
      lacking?.understands(message) === false
        ? await this.otherReleases?.check(lacking.name, message, { action, body, caller })
        : undefined
    if (checked !== undefined) return acceptedFrom(caller.id, request, runtime.host, checked.needsSeat)
    const [rule] = caller.kind === 'system' ? [] : await this.#decide(action, request, caller)
    const isExposed = rule !== undefined
    if (payload !== undefined && !apps.access.hasRole(caller, 'operate')) {
      const definition = this.#knownDefinition(path) ?? (await this.#fetchDefinition(path, signal))
      requireSchema(path, definition, { name: message, payload })
    }
    const needsSeat = !isFromSeat && this.#needsSeat(rule, path, caller)
    if (needsSeat && action === 'tell') await checkSeat(runtime.host, path, caller)
    // A tell has no reply that could carry the receiver's refusal, so it is also checked here.
    if (action === 'tell') {
      const definition = this.#knownDefinition(path) ?? (await this.#fetchDefinition(path, signal))
      await validateMessage({ actor: path, definition, message, payload }, signal)
      if (definition.creates?.has(message) === false)
        await refAt(runtime.host, path).startAsk(pingName, 'exists', request.timeout ?? timeoutMsDefault)
          .promise
    }
    if (!isExposed)
      apps.access.audit({ caller, action, resource: path, details: { input: { actor: path, message } } })
    const accepted = acceptedFrom(caller.id, request, runtime.host, needsSeat)
    const isUsersRun = isExposed && this.#isRun(path) && !apps.access.hasRole(caller, 'view')
    return isUsersRun ? { ...accepted, redact: (reply) => statusForUser(reply, path) } : accepted
  }

  /** Anonymous callers cannot be told apart, so only their connections speak for them. @throws {Fault} `access-denied` */
  #needsSeat(rule: Rule | undefined, path: string, caller: Caller): boolean {
    const { apps } = this.#node
    if (rule?.presence !== true || !admitsByHandler(this.#knownDefinition(path))) return false
    if (caller.kind === 'anonymous') throw seatMissing(path)
    return !apps.access.hasRole(caller, 'operate')
  }

  #isRun(path: string): boolean {
    const definition = this.#knownDefinition(path)
    return definition !== undefined && bodyOfWorkflow(definition) !== undefined
  }

  /** Sends a message that came over HTTP, and resolves with the body of the response. */
  send(action: 'ask' | 'tell', accepted: AcceptedMessage, closed: AbortSignal): Promise<object> {
    if (action === 'ask') return answerAsk(accepted, closed)
    return this.tell(accepted).then(() => ({ path: accepted.path, message: accepted.message }))
  }

  /** Resolves once the message is in the mailbox, because the client takes a response for success. */
  tell({
    ref,
    message,
    payload,
    metadata,
    timeout: timeoutMs = timeoutMsDefault,
    needsSeat,
  }: AcceptedMessage): Promise<void> {
    const options = { timeoutMs, metadata, isExternal: true, needsSeat }
    // Such a mailbox is meant to drop messages instead of making senders wait.
    const mayDrop = (this.#knownDefinition(ref.path)?.overflow ?? 'reject') !== 'reject'
    return mayDrop
      ? Promise.resolve(ref.tell(message, payload, options))
      : ref.offer(message, payload, options)
  }

  async *stream(accepted: AcceptedMessage, signal: AbortSignal): AsyncGenerator {
    refuseKey(accepted, 'a stream')
    const { ref, message, payload, metadata, timeout: timeoutMs = untimedMs } = accepted
    const options = { timeoutMs, metadata, signal, isExternal: true, needsSeat: accepted.needsSeat }
    for await (const item of ref.stream(message, payload, options)) yield encodeReply(item, accepted.codec)
  }

  /** @throws {Fault} `auth-required` `access-denied` */
  async subscribe(
    name: string,
    { caller, seats }: { readonly caller: Caller; readonly seats: SocketSeats },
    listener: (message: unknown, key: string | undefined) => void,
    accepted: (subject: Subject) => void,
  ): Promise<AsyncDisposable> {
    const selfChecks = new SelfChecks(this.#node.runtime.host.random)
    const names = this.#topicNames(name)
    const guard = new SeatGuard(this.#node, names.at(-1) ?? name, seats)
    const check = async (path: string, now: Caller, occasion?: CheckOccasion): Promise<unknown> => {
      const onSelfReference = selfChecks.begin(occasion)
      const rules = await decide(this.#node, { caller: now, operation: 'topic', path, onSelfReference })
      return await guard.narrow(rules, now)
    }
    const checks = await Promise.allSettled(names.map((one) => check(one, caller)))
    const allowed = names.filter((_, index) => checks[index]?.status === 'fulfilled')
    if (allowed.length === 0) throw (checks[0] as PromiseRejectedResult).reason
    const { tenancy } = this.#node.runtime.host
    const checksDeliveries = selfChecks.isUsed || allowed.some((one) => tenancy?.tenantAt(one) !== undefined)
    accepted({
      path: allowed.at(-1) ?? name,
      decidesAccess: (now) => checksDeliveries || guard.mustAskRoom(now),
      mayOvertake: true,
      recheck: (now, occasion) => Promise.all(allowed.map((one) => check(one, now, occasion))),
    })
    await using listening = new AsyncDisposableStack()
    for (const one of allowed) listening.defer(await listenWithKeys(this.#node, one, listener))
    return listening.move()
  }

  /** Returns whether the message is exposed to the caller. Any other is checked like the `ask` or `tell` command. */
  async authorize(action: 'ask' | 'tell', message: SentMessage, caller: Caller): Promise<boolean> {
    const [rule] = await this.#decide(action, message, caller)
    if (this.#needsSeat(rule, message.path, caller))
      await checkSeat(this.#node.runtime.host, message.path, caller)
    return rule !== undefined
  }

  #decide(
    action: 'ask' | 'tell',
    { path, message: name, payload }: SentMessage,
    caller: Caller,
  ): Promise<Rule[]> {
    return decide(this.#node, { caller, operation: 'message', path, message: { action, name, payload } })
  }

  /** An entity publishes under its encoded path, so `room/Team A` also stands for `room/Team%20A`. */
  #topicNames(name: string): string[] {
    const [, type, key = ''] = /^([^/]+)\/(.*)$/s.exec(name) ?? []
    if (type === undefined || !this.#node.entityManager.register.has(type)) return [name]
    const isEncoded = key.includes('/') ? isPath(name) : decodeKey(key) !== undefined
    try {
      return isEncoded ? [name] : [name, entityPath({ name: type }, key)]
    } catch {
      // No entity has this key.
      return [name]
    }
  }

  /** The main thread knows the definitions of its own actors, of entities and of roots. */
  #knownDefinition(path: string): ActorDefinition | undefined {
    const { runtime, entityManager, coordinator, cluster, definitions } = this.#node
    const name =
      coordinator?.directory.homes.get(path)?.order.definition ??
      cluster?.facts.home(path)?.definition.split('@')[0]
    return (
      runtime.host.registry.get(path)?.definition ??
      definitions.find(name ?? '') ??
      entityManager.register.find(path)?.definition
    )
  }

  async #fetchDefinition(path: string, signal: AbortSignal): Promise<ActorDefinition> {
    const { runtime, apps, definitions } = this.#node
    const local = runtime.cellAt(path)
    if (local !== undefined) return local.definition
    try {
      const { definition } = await apps.call<{ definition: string }>('info', { actor: path }, { signal })
      return definitions.get(definition)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'actor-unknown') throw error
      // The command's hint suggests other actors' paths, which the caller may not be allowed to see.
      throw new Fault('actor-unknown', error.message, { hint: 'Check the path.' })
    }
  }
}
