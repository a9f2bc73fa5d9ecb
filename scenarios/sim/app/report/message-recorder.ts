// Records the messages of an app while a failed seed is replayed.
//
// It must not change the run. So it sets no timer, draws no random value, and reads how
// a request has ended from its promise after the run, because a `then` would hide an unhandled rejection.
import { AsyncResource } from 'node:async_hooks'
import { Cell } from '../../../../runtime/cell/cell.ts'
import { contextErrand, contextMessage, contextOwner } from '../../../../runtime/cell/context.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { observation } from '../../../../runtime/cell/observer.ts'
import { currentMessage } from '../../../../runtime/cell/current-message.ts'
import { queueLimits } from '../../../../node/features/patterns/queue.ts'
import { isWorkflow } from '../../../testing/app/node-work.ts'
import { replaceMember } from '../../determinism-guard.ts'
import { callingClock, describeCaller } from '../../substitutes/calling-code.ts'
import { brief } from '../timeline.ts'
import { testFailureOf } from './assertion.ts'
import type { TestFailure } from './assertion.ts'
import { AssignmentTracer } from './assignment-tracer.ts'
import { CallSite } from './call-site.ts'
import { CommandRecorder } from './command-recorder.ts'
import { ConversionRecorder } from './conversion-recorder.ts'
import { FunctionLines } from './function-lines.ts'
import { changesOf, digestOf, fieldsOf, valuesOf } from './fields.ts'
import {
  emptyRecording,
  linkToSenders,
  linkToTimers,
  markLostChanges,
  markUndoneTransactions,
  messageOf,
  thrownKindOf,
} from './recording.ts'
import { StepRecorder } from './step-recorder.ts'
import { VolatileRecorder } from './volatile-recorder.ts'
import type { History } from '../../../../node/features/workflows/history/history.ts'
import type { Metadata } from '../../../../runtime/protocol/call-message.ts'
import type { App } from '../../../../node/apps/app.ts'
import type { AskOptions, Self } from '../../../../runtime/definitions/actor.ts'
import type { LocalRef } from '../../../../runtime/messaging/ref.ts'
import type { Observer } from '../../../../runtime/cell/observer.ts'

import type { ActorDefinition, Handler } from '../../../../runtime/definitions/definition.ts'
import type { Envelope } from '../../../../runtime/protocol/envelope.ts'
import type { Node } from '../../../../node/node.ts'
import type { AppSimulation } from '../../../testing/app/app-test.ts'
import type { Arena } from '../../workloads/story.ts'
import type { Handled, Invocation, Message, Moment, Recording, Sent } from './recording.ts'

export class MessageRecorder implements Disposable {
  readonly commands: CommandRecorder = new CommandRecorder((node, errand) =>
    this.#moment(node, errand?.metadata),
  )
  readonly #arena: Arena
  readonly #undo = new DisposableStack()
  readonly #sent: Sent[] = []
  readonly #handled: Handled[] = []
  readonly #sites = new Map<Sent, CallSite>()
  readonly #throws = new Map<Handled, CallSite>()
  readonly #conversions = this.#undo.use(new ConversionRecorder())
  readonly #assignments: AssignmentTracer | undefined
  readonly #steps: StepRecorder
  readonly #volatile: VolatileRecorder
  readonly #replies = new Map<Sent, Promise<unknown>>()
  readonly #byEnvelope = new WeakMap<Envelope, Handled>()
  readonly #definitions = new Set<ActorDefinition>()
  #order = 0
  #end: Recording['end'] | undefined = undefined
  #isInCheck = false
  #failure: TestFailure | undefined = undefined

  /** @param tracesAssignments finds the line of each change, which may change the run */
  constructor(arena: Arena, definitions: readonly ActorDefinition[], tracesAssignments: boolean) {
    this.#arena = arena
    this.#assignments = tracesAssignments
      ? this.#undo.use(new AssignmentTracer((self) => this.#current(self)))
      : undefined
    for (const definition of definitions) this.#wrapHandlers(definition)
    this.#steps = this.#undo.use(new StepRecorder(() => this.#moment(this.#callingNode(), undefined)))
    this.#volatile = new VolatileRecorder({
      current: (self) => this.#current(self),
      send: (...args) => this.#send(...args),
    })
    observation.observer = this.#observer()
    this.#undo.defer(() => void (observation.observer = undefined))
  }

  /** Covers the actors whose definitions the app does not list. */
  follow({ runtime }: Node): void {
    for (const { definition } of runtime.cells()) this.#wrapHandlers(definition)
    runtime.host.events.follow(({ subject }) => {
      if (subject instanceof Cell) this.#wrapHandlers(subject.definition)
    })
  }

  /** Returns the test's tools, which then record the requests of its users. */
  observed<A extends App>(tools: AppSimulation<A>): AppSimulation<A> {
    const as: AppSimulation<A>['as'] = (user) => {
      const from = (typeof user === 'object' ? user.id : user) ?? 'anonymous'
      const send = (kind: Sent['kind'], message: Message, options: unknown, reply: unknown): void => {
        const key = (options as AskOptions | undefined)?.idempotencyKey
        this.#send(
          kind,
          message,
          {
            from,
            caller: from,
            work: `user ${from}`,
            attempt: `user ${from}`,
            sequence: `user ${from}`,
            key,
          },
          reply,
        )
      }
      return observing(tools.as(user), (method, [first, second, third], result) => {
        if (method === 'call') send('command', messageOf('', String(first), second), third, result)
        if (method !== 'entity') return result
        const name = typeof first === 'string' ? first : (first as { name: string }).name
        return observing(result as object, (verb, [message, payload, options], reply) => {
          if (verb === 'ask' || verb === 'tell')
            send(
              verb,
              messageOf(entityPath({ name }, String(second)), String(message), payload),
              options,
              reply,
            )
          return reply
        })
      })
    }
    const request: AppSimulation['request'] = (path, init) => {
      const reply = tools.request(path, init)
      this.#send(
        'request',
        messageOf('', `${init?.method ?? 'GET'} ${path}`, init?.body),
        { caller: typeof init?.as === 'object' ? init.as.id : init?.as },
        reply,
      )
      return reply
    }
    return { ...tools, as, request }
  }

  /** Records a call of an outside service. @returns a function to call if the service has run it */
  called(args: readonly unknown[], reply: Promise<unknown>): () => void {
    const [request] = args
    const isHttp = request instanceof Request
    const message = isHttp
      ? messageOf(new URL(request.url).origin, `${request.method} ${request.url}`, undefined)
      : messageOf('service', 'service', args)
    const key = isHttp ? (request.headers.get('idempotency-key') ?? undefined) : undefined
    const sent = this.#send('call', message, { key, isUndelivered: true }, reply)
    return () => void (sent.isUndelivered = false)
  }

  noteEnd(): void {
    const { clock, running } = this.#arena.cluster
    const alive = running.flatMap(({ node }) => Array.from(node.runtime.cells(), ({ self }) => self))
    this.#end ??= { atMs: clock.now(), wallMs: clock.wall(), alive: new Set(alive) }
  }

  noteCheck(): void {
    this.#isInCheck = true
  }

  noteFailure(part: TestFailure['part'], error: unknown): void {
    this.#failure ??= testFailureOf(part, error)
  }

  /** Call after the run. */
  async read(): Promise<Recording> {
    const steps = this.#steps.read()
    const commands = this.commands.read()
    for (const [one, site] of this.#sites)
      one.place = (one.isFromTest ? site.line() : site.chain(one.step?.place)) ?? one.place
    for (const [one, site] of this.#throws) one.thrownAt = site.line()
    if (this.#assignments === undefined) placeFunctions(this.#handled, commands)
    else this.#assignments.read()
    for (const [one, reply] of this.#replies) await noteOutcome(one, reply)
    // The others are Troupe's own, or repeat a user's request.
    const sent = this.#sent
      .filter(({ place, name, kind }) => (place !== undefined || kind === 'call') && !name.startsWith('$'))
      .filter(({ step }) => step?.isChild !== true)
      .toSorted((a, b) => a.order - b.order)
    const handled = this.#handled
    markLostChanges(handled)
    linkToSenders({ sent, handled })
    linkToTimers({ sent, handled })
    markUndoneTransactions(handled)
    this.noteEnd()
    return { sent, handled, commands, ...steps, failure: this.#failure, end: this.#end ?? emptyRecording.end }
  }

  [Symbol.dispose](): void {
    this.#undo.dispose()
  }

  #moment(node: string | undefined, metadata: Metadata | undefined): Moment {
    const { cluster, recorder } = this.#arena
    return {
      atMs: cluster.clock.now(),
      order: ++this.#order,
      logged: recorder.log.length,
      node,
      caller: metadata?.['caller'],
    }
  }

  #runningMessage(): Envelope | undefined {
    const { running } = this.#arena.cluster
    return running.map(({ node }) => node.runtime.host.current).find(Boolean) ?? contextMessage()
  }

  /** @param self finds the message also on a node that is still starting */
  #current(self?: Self): Handled | undefined {
    const cell = (self?.ref as LocalRef | undefined)?.runningCell
    const envelope = this.#runningMessage() ?? (cell && currentMessage(cell))
    return envelope && this.#byEnvelope.get(envelope)
  }

  #callingNode(): string | undefined {
    const clock = callingClock()
    return this.#arena.cluster.running.find((one) => one.clock === clock)?.name
  }

  #send(kind: Sent['kind'], message: Message, own: Partial<Sent> = {}, reply?: unknown): Sent {
    const [envelope, owner, errand] = [this.#runningMessage(), contextOwner(), contextErrand()]
    const parent = envelope && this.#byEnvelope.get(envelope)
    const node = parent?.node ?? this.#callingNode()
    const step = owner?.step === undefined ? undefined : `${owner.path} step "${owner.step}"`
    const attempt = this.#steps.current
    const actor = parent?.to ?? owner?.path
    const command = errand && `a request of ${errand.metadata?.['caller'] ?? 'the system'}`
    const isFromTest = (actor ?? errand ?? node) === undefined
    const sent: Sent = {
      ...this.#moment(node, envelope?.call?.metadata ?? errand?.metadata),
      ...message,
      kind,
      from: actor ?? command ?? (isFromTest ? 'the test' : 'the app'),
      place: step,
      parent,
      step: attempt,
      command: actor === undefined ? this.commands.current : undefined,
      // Steps can share a name.
      work:
        (attempt && `${attempt.run} ${attempt.isCompensation} ${attempt.step}`) ??
        step ??
        envelope?.origin?.receipt?.id.concat(actor ?? '') ??
        parent ??
        errand?.idempotencyKey ??
        errand ??
        actor,
      attempt: step === undefined ? (parent ?? errand ?? actor) : `${describeCaller()} ${node}`,
      sequence: step === undefined ? (parent ?? errand ?? actor) : owner?.path,
      isAnswered: true,
      isFromTest,
      isFromCheck: isFromTest && this.#isInCheck,
      ...own,
    }
    this.#sent.push(sent)
    this.#sites.set(sent, new CallSite())
    if (reply instanceof Promise) this.#replies.set(sent, reply)
    return sent
  }

  #observer(): Observer {
    const volatile = this.#volatile
    return {
      told: (to, name, payload, options) =>
        this.#send(options?.reliable === true ? 'reliable' : 'tell', messageOf(to, name, payload)),
      asked: (to, name, payload, { options, reply }) =>
        this.#send('ask', messageOf(to, name, payload), { key: options?.idempotencyKey }, reply),
      timerStarted: (self, { key, name, payload, delayMs: ms, periodMs, isDurable, catchesUp, hasOwnKey }) =>
        this.#send(periodMs === undefined ? 'after' : 'every', messageOf(self.path, name, payload), {
          key,
          timer: { ms, isDurable, catchesUp, hasOwnKey },
        }),
      cancelled: (self, key) => this.#send('cancel', messageOf(self.path, key, undefined), { key }),
      stashed: (self) => volatile.stashed(self),
      usedTransient: (...args) => volatile.usedTransient(...args),
      task: (...args) => volatile.task(...args),
      transaction: (body) => this.#observedBody(body),
      tracer: this.#assignments,
    }
  }

  #observedBody<E extends { readonly path: string }>(body: (...entities: E[]) => unknown): typeof body {
    const asCaller = AsyncResource.bind((message: Message, own: Partial<Sent>) =>
      this.#send('ask', message, own),
    )
    return (...entities) => {
      const transaction = { hasThrown: false }
      const observed = (entity: E): E =>
        observing(entity, (_, [name, payload], reply) => {
          asCaller(messageOf(entity.path, String(name), payload), { transaction })
          return reply
        })
      const result = body(...entities.map(observed))
      // The runtime awaits this promise too.
      if (result instanceof Promise) result.catch(() => (transaction.hasThrown = true))
      return result
    }
  }

  #wrapHandlers(definition: ActorDefinition): void {
    if (this.#definitions.has(definition) || this.#undo.disposed) return
    this.#definitions.add(definition)
    this.#conversions.observe(definition)
    if (actorKindOf(definition) !== 'built-in') this.#assignments?.traceEvents(definition)
    for (const { handlers } of new Set([definition.on, ...definition.behaviours.values()]))
      for (const [name, handler] of handlers) {
        const { run } = handler
        const recorded: Handler['run'] = (self, payload) =>
          this.#handle(name, handler.isReadOnly, run, [self, payload])
        this.#undo.defer(replaceMember(handler, 'run', recorded))
      }
  }

  #handle(
    name: string,
    isReadOnly: boolean,
    run: Handler['run'],
    [self, payload]: Parameters<Handler['run']>,
  ): unknown {
    const cell = (self.ref as LocalRef).runningCell
    const envelope = cell && currentMessage(cell)
    if (cell === undefined) return run(self, payload)
    const actor = actorKindOf(cell.definition)
    const state = (): ReturnType<typeof fieldsOf> => fieldsOf(actor === 'built-in' ? undefined : cell.state)
    const before = state()
    const handled: Handled = {
      ...this.#moment(cell.host.name, envelope?.call?.metadata),
      ...messageOf(cell.path, name, payload),
      from: envelope?.from?.path,
      wallMs: this.#arena.cluster.clock.wall(),
      actor,
      incarnation: self,
      handler: Reflect.get(Object(cell.definition.spec.on) as object, name),
      place: undefined,
      stateBefore: digestOf(before),
      stateAfter: digestOf(before),
      changes: [],
      reply: '',
      replyValues: new Map(),
      outcome: 'running',
      isLost: false,
      sent: undefined,
    }
    const { definition } = cell
    const conversion =
      actor === 'built-in' ? undefined : this.#conversions.before(handled, definition, before)
    this.#handled.push(...(conversion ? [conversion] : []), handled)
    this.#conversions.noteState(cell.path, definition, before)
    if (isWorkflow(cell.definition))
      this.#steps.noteRun(cell.path, cell.state as History, this.#moment(cell.host.name, undefined))
    if (envelope !== undefined) this.#byEnvelope.set(envelope, handled)
    const end = (outcome: Handled['outcome'], value: unknown): void => {
      handled.outcome = outcome
      this.#volatile.noteHandled(handled)
      handled.reply = brief(value)
      if (outcome === 'returned' && actor !== 'built-in') handled.replyValues = valuesOf(value, before)
      if (outcome !== 'returned') handled.thrown = thrownKindOf(value)
      if (outcome !== 'returned' && value instanceof Error) this.#throws.set(handled, new CallSite(value))
      if (isReadOnly || cell.self !== self || (actor === 'entity' && outcome !== 'returned')) return
      const after = state()
      handled.changes = changesOf(before, after)
      handled.stateAfter = digestOf(after)
      this.#conversions.noteState(cell.path, definition, after)
    }
    const fail = (error: unknown): void => end(Fault.is(error) ? 'refused' : 'threw', error)
    try {
      const result = run(self, payload)
      // The runtime awaits this promise too.
      if (result instanceof Promise) result.then((reply) => end('returned', reply), fail)
      else end('returned', result)
      return this.#assignments === undefined ? result : this.#assignments.unwrapped(result)
    } catch (error) {
      fail(error)
      throw error
    }
  }
}

const pending = Symbol('pending')

/** A promise that has settled wins a race against a later entry. */
async function noteOutcome(one: Sent, reply: Promise<unknown>): Promise<void> {
  try {
    const value = await Promise.race([reply, Promise.resolve(pending)])
    one.isAnswered = value !== pending
    if (value instanceof Response && value.status >= 400 && one.kind === 'call')
      one.failure = `status ${value.status}`
  } catch (error) {
    one.isAnswered = false
    one.faultCode = Fault.is(error) ? error.code : undefined
    one.failure = one.faultCode ?? (one.isUndelivered ? 'unreachable' : 'no reply or an error')
  }
}

function placeFunctions(handled: readonly Handled[], commands: readonly Invocation[]): void {
  const own = handled.filter(({ actor }) => actor !== 'built-in')
  const lines = new FunctionLines([...own, ...commands].map(({ handler }) => handler))
  for (const one of commands) one.place = lines.of(one.handler)
  for (const one of own) {
    const isMistake = one.outcome === 'threw' || one.thrown === 'misuse'
    one.place = (isMistake ? one.thrownAt : undefined) ?? lines.of(one.handler)
    if (one.versions === undefined) continue
    for (const change of one.changes) {
      const [name = ''] = change.field.split(/\W/, 1)
      change.place = lines.ofProperty(one.handler, name)
    }
  }
}

function actorKindOf(definition: ActorDefinition): Handled['actor'] {
  const isBuiltIn =
    isWorkflow(definition) ||
    queueLimits.has(definition) ||
    definition.name.startsWith('$') ||
    definition.name.startsWith('troupe.') ||
    definition.name === 'room-edge'
  if (isBuiltIn || (definition.pool ?? definition.childList) !== undefined) return 'built-in'
  if (definition.isAtomic) return 'entity'
  return definition.isDurable ? 'durable' : 'volatile'
}

/** Passes the result of each method through `observe`. */
function observing<T extends object>(
  target: T,
  observe: (method: string | symbol, args: unknown[], result: unknown) => unknown,
): T {
  return new Proxy(target, {
    get(_, key): unknown {
      const member: unknown = Reflect.get(target, key)
      if (typeof member !== 'function') return member
      return (...args: unknown[]): unknown => observe(key, args, Reflect.apply(member, target, args))
    },
  })
}
