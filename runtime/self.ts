// Implements `self`, an incarnation's view of its cell.
import { copyData } from './base/copy-data.ts'
import { gateOf } from './messaging/gate-of.ts'
import { randomId, secretId } from './messaging/outgoing-call.ts'
import { copyOfReply } from './messaging/copy-reply.ts'
import { tryActivate } from './messaging/activation.ts'
import { detached, ended, starting, settling } from './cell/cell-flags.ts'
import { Fault } from './faults/fault.ts'
import { compiled, defaultBehaviour } from './definitions/definition.ts'
import { forgetAll, historyOf, persistEvent, persistEvents, saveState } from './durable/persist.ts'
import { stopPermanently } from './lifecycle/termination.ts'
import { requestStop } from './cell/request-stop.ts'
import { childRef, findRemoteChildProxy, startRemoteChild } from './lifecycle/remote-child-proxy.ts'
import { NEVER_EXISTED, STOPPED } from './protocol/exit.ts'
import { checkPayload, localRef, lookupRef, refAt, refOf } from './messaging/ref.ts'
import { spawnAndWait, spawnNow } from './lifecycle/spawn.ts'
import { stashCurrent, unstashAll } from './messaging/stash.ts'
import { cancelDurableTimer, startDurableTimer, refuseReservedKey } from './durable/timers/durable-timer.ts'
import { cancelTimer, checkTimer, startTimer } from './handlers/actor-timer.ts'
import { lastExit, unwatchCell, unwatchPredecessor, watchCell, watchRemote } from './messaging/watches.ts'
import { observation, untraced } from './cell/observer.ts'
import { entityPath } from './contracts/entity-key.ts'
import { noMetadata } from './protocol/call-message.ts'
import { findActivity, workOf, readersOf } from './handlers/activities.ts'
import { checkWritable, currentMessage } from './cell/current-message.ts'
import { callNode, requestMove, servicesOf } from './handlers/node-calls.ts'
import { nodeAccessOf } from './durable/self-node.ts'
import { completeReply, deferReply, forwardMessage } from './handlers/replies.ts'
import { subscribe, unsubscribe } from './handlers/subscriptions.ts'
import { cancelTask, checkTask, startTask } from './handlers/tasks.ts'
import { placeOfTimer, isInStartHook } from './durable/timers/entity-timer.ts'
import { noteEntityType } from './durable/keys/handler-asks.ts'
import { uuidOf } from './durable/keys/digest.ts'
import { strictReply } from './messaging/delivered-value.ts'
import { resourcesOf } from './cell/resources/resources.ts'
import { runningResource } from './cell/resources/resource-owner.ts'
import { withScope } from './cell/tenants/scope.ts'
import type { BroadcastOptions, Connection } from './definitions/connections.ts'
import type { RoomContext } from './durable/room-context.ts'
import type { VolatileEffect } from './protocol/volatile-effect.ts'
import type { MoveDestination, ReplyId, Subscription, TaskOptions } from './definitions/handler-api.ts'
import type { Metadata } from './protocol/call-message.ts'
import type {
  Log,
  NodeAccess,
  Ref,
  Self,
  SpawnOptions,
  StartOptions,
  TimerOptions,
} from './definitions/actor.ts'
import type { TaskBody } from './cell/observer.ts'
import type { Cell } from './cell/cell.ts'
import type { TimerMessage, TimerSchedule } from './handlers/actor-timer.ts'

/**
 * After the incarnation ends, every member but `ref`, `path`, `log` and `signal` throws `self-expired`. After a passivation,
 * whose time an app cannot know, only those members do that need the activation.
 */
export class ActorSelf implements Self {
  readonly #cell: Cell

  constructor(cell: Cell) {
    this.#cell = cell
  }

  get state(): unknown {
    const cell = alive(this, this.#cell)
    const state = cell.definition.isAtomic ? cell.atomic?.stateFor(currentMessage(cell)) : cell.state
    const tracer = observation.observer?.tracer
    return tracer === undefined ? state : tracer.proxied(this, state)
  }

  set state(state: unknown) {
    const cell = writable(this, this.#cell, 'replace the state')
    if (cell.atomic === undefined) cell.state = untraced(state)
    else cell.atomic.assignState(untraced(state))
    observation.observer?.tracer?.replaced(this)
  }

  get ref(): Ref {
    const cell = this.#cell
    if (cell.host.dropsResourceTells) runningResource()?.noteSelf(cell, this)
    return refOf(cell)
  }

  get path(): string {
    return this.#cell.path
  }

  get tenant(): string {
    return this.#cell.host.tenancy?.tenantAt(this.path) ?? ''
  }

  get behaviour(): string {
    return alive(this, this.#cell).behaviour.name
  }

  get children(): readonly Ref[] {
    return alive(this, this.#cell).children().map(childRef)
  }

  get log(): Log {
    const cell = this.#cell
    const write =
      (level: string) =>
      (message: string, details?: unknown): void =>
        cell.host.events.emit('log', cell, { level, message, ...(details === undefined ? {} : { details }) })
    return { debug: write('debug'), info: write('info'), warn: write('warn'), error: write('error') }
  }

  get node(): NodeAccess {
    return nodeAccessOf(aliveOrPassivated(this, this.#cell).host)
  }

  get resources(): object {
    const cell = alive(this, this.#cell)
    if (cell.atomic?.open !== undefined) cell.atomic.open.hasUsedResources = true
    return resourcesOf(cell)
  }

  get connections(): ReadonlyMap<string, Connection> {
    return roomOf(alive(this, this.#cell), 'connections').connections
  }

  get connection(): Connection | undefined {
    return currentMessage(alive(this, this.#cell))?.call?.connection
  }

  get transient(): unknown {
    const { transient } = roomOf(alive(this, this.#cell), 'transient')
    observation.observer?.usedTransient(this, transient, false)
    return transient
  }

  set transient(value: unknown) {
    roomOf(alive(this, this.#cell), 'transient').transient = value
    observation.observer?.usedTransient(this, value, true)
  }

  broadcast(message: unknown, options?: BroadcastOptions): void {
    roomOf(alive(this, this.#cell), 'connections').broadcast(message, options)
  }

  get metadata(): Metadata {
    return currentMessage(aliveOrPassivated(this, this.#cell))?.call?.metadata ?? noMetadata
  }

  get signal(): AbortSignal {
    const cell = this.#cell
    if (cell.self !== this) return AbortSignal.abort(expiredFault(cell))
    const call = currentMessage(cell)?.call
    return (call?.cancellable ?? call)?.signal ?? (workOf(cell).lifetime ??= new AbortController()).signal
  }

  entity(definition: unknown, key: string): Ref<never> {
    const { host } = aliveOrPassivated(this, this.#cell)
    const path = entityPath(compiled(definition), key)
    servicesOf(host).registerEntity(compiled(definition), 'ref')
    noteEntityType(host, compiled(definition))
    return refAt(host, path) as Ref<never>
  }

  async query(definition: unknown, query: unknown = {}): Promise<never> {
    const { host } = aliveOrPassivated(this, this.#cell)
    servicesOf(host).registerEntity(compiled(definition), 'query')
    const request = { type: 'query', definition: compiled(definition).name, query } as const
    return (await withScope(host.tenancy?.scopeAt(this.path), () => callNode(host, request))) as never
  }

  lookup(definitionOrPath: unknown, path?: string): Ref<never> {
    return lookupRef(aliveOrPassivated(this, this.#cell).host, path ?? definitionOrPath) as Ref<never>
  }

  move(to: MoveDestination): void {
    const cell = alive(this, this.#cell)
    unlessUndone(cell, () => void requestMove(cell, to, this.log))
  }

  task(run: (signal: AbortSignal) => unknown, options: TaskOptions = {}): string {
    const start = (body: TaskBody): string => this.#startTask(body, untraced(options))
    return observation.observer?.task(this, run, options, start) ?? start(run)
  }

  #startTask(run: TaskBody, options: TaskOptions): string {
    const cell = alive(this, this.#cell)
    // Such a task continues stored work.
    const isHeld =
      cell.definition.isDurable && isInStartHook(cell) && cell.host.heldWork?.holdsNew(cell) === true
    if (isHeld) return options.key ?? randomId(cell.host.random)
    if (!cell.definition.hasOutputGate) return startTask(cell, run, options)
    const { key = randomId(cell.host.random), context } = options
    const own = { ...options, key, context: cell.definition.isAtomic ? copyData(context) : context }
    checkTask(cell, own)
    unlessUndone(cell, () => startTask(cell, (signal) => this.committed().then(() => run(signal)), own), {
      type: 'task',
      options: own,
    })
    return key
  }

  defer<T>(): ReplyId<T> {
    return deferReply(alive(this, this.#cell)) as ReplyId<T>
  }

  reply(id: string, value?: unknown): boolean {
    const cell = alive(this, this.#cell)
    if (cell.host.isStrict) value = strictReply(cell.host, `reply from "${cell.path}"`, value)
    const reply = cell.gate === undefined ? value : cell.gate.copy(value)
    return completeReply(cell, id, (origin) =>
      origin.settle(origin.serializesReply === true ? reply : copyOfReply(cell, reply)),
    )
  }

  reject(id: string, error: unknown): boolean {
    const fault = Fault.wrap(error, 'handler-failed', `Cannot reply from "${this.path}"`)
    return completeReply(alive(this, this.#cell), id, (origin) => origin.refuse(fault))
  }

  forward(to: unknown, name: string, ...[payload]: unknown[]): never {
    // The declared result only gives the handler the target's reply type.
    const cell = alive(this, this.#cell)
    const message = currentMessage(cell)
    // The caller would take the target's refusal for that of a message which has committed.
    if (message?.origin?.isAsk === true) gateOf(message)?.forRequest(`forward "${name}"`)
    return forwardMessage(cell, localRef(to), {
      name,
      payload: cell.gate === undefined ? payload : cell.gate.copy(payload),
    }) as never
  }

  subscribe(subscription: Subscription, name: string): Promise<void> {
    return subscribe(alive(this, this.#cell), subscription, name)
  }

  unsubscribe(name: string): boolean {
    return unsubscribe(alive(this, this.#cell), name)
  }

  now(): number {
    return aliveOrPassivated(this, this.#cell).host.clock.wall()
  }

  uuid(): string {
    const cell = aliveOrPassivated(this, this.#cell)
    const message = currentMessage(cell)
    const open = cell.atomic?.isOpenFor(message) === true ? cell.atomic.open : undefined
    const { random } = cell.host
    return open?.nextUuid() ?? uuidOf(`${cell.path} ${secretId(random)}${secretId(random)}`)
  }

  heartbeat(): void {
    const cell = alive(this, this.#cell)
    cell.noteProgress()
    const reader = readersOf(cell).find(({ envelope }) => envelope === currentMessage(cell))
    if (reader !== undefined) reader.progressMs = cell.host.clock.now()
  }

  random(): number {
    return aliveOrPassivated(this, this.#cell).host.random.next()
  }

  spawn(definition: unknown, options?: string | SpawnOptions, ...args: unknown[]): Ref<never> {
    const cell = alive(this, this.#cell)
    if (cell.definition.hasOutputGate && (cell.flags & starting) === 0)
      throw new Fault(
        'spawn-gated',
        `Cannot spawn a child of "${cell.path}" at once: its state may not be durable yet`,
        {
          hint: 'With outputGate, use self.start, which waits for the writes.',
        },
      )
    return spawnNow(cell, { definition, options, args }) as Ref<never>
  }

  async start(definition: unknown, options?: string | StartOptions, ...args: unknown[]): Promise<Ref<never>> {
    const cell = alive(this, this.#cell)
    const gate = gateOf(currentMessage(cell))?.forRequest('start a child') ?? cell.gate
    if (gate !== undefined) {
      args = gate.copy(args)
      await gate.opened()
      alive(this, cell)
    }
    const isRemote = typeof options === 'object' && options.place !== undefined
    const start = isRemote
      ? startRemoteChild(cell, { definition, options, args })
      : spawnAndWait(cell, { definition, options, args })
    return (await start) as Ref<never>
  }

  after(delayMs: number, name: string, payload?: unknown, options?: TimerOptions): void {
    this.#startTimer({ key: options?.key ?? name, name, payload }, { delayMs }, options)
  }

  every(periodMs: number, name: string, payload?: unknown, options?: TimerOptions): void {
    this.#startTimer({ key: options?.key ?? name, name, payload }, { delayMs: periodMs, periodMs }, options)
  }

  cancel(key: string): boolean {
    const cell = alive(this, this.#cell)
    observation.observer?.cancelled(this, key)
    if (cell.atomic?.isOpenFor(currentMessage(cell)) === true) {
      cell.atomic.onCommit(() => cancelTask(cell, key) || cancelTimer(cell, key), { type: 'cancel', key })
      const isVolatile =
        findActivity(cell, `task:${key}`) !== undefined || cell.extras.timers?.has(key) === true
      return cancelDurableTimer(cell, key) || isVolatile
    }
    if (cancelTask(cell, key) || cancelTimer(cell, key)) return true
    if (cell.definition.isDurable) checkWritable(cell, 'cancel a durable timer')
    return cancelDurableTimer(cell, key)
  }

  watch(ref: Ref): void {
    const cell = alive(this, this.#cell)
    const local = localRef(ref)
    cell.host.tenancy?.check('watch', local.path)
    const target = local.cell ?? tryActivate(cell.host, local.path) ?? local.cellOrLast
    const { remoting } = cell.host
    if (remoting !== undefined && (target === undefined || (target.flags & (detached | ended)) !== 0)) {
      // An actor that terminated here may have a remote successor.
      const last = target === undefined || (target.flags & detached) !== 0 ? undefined : lastExit(target)
      watchRemote(cell, { ref: local, last }, () => remoting.watch(local.path, { path: cell.path }))
    } else if (target === undefined)
      cell.signal({ type: 'down', ref: local, exit: NEVER_EXISTED, watched: undefined })
    else watchCell(cell, target, local)
  }

  unwatch(ref: Ref): void {
    const cell = alive(this, this.#cell)
    const local = localRef(ref)
    const target = local.cellOrLast
    if (target !== undefined) unwatchCell(cell, target)
    unwatchPredecessor(cell, local.path)
  }

  become(behaviour: string = defaultBehaviour): void {
    const cell = writable(this, this.#cell, 'become')
    const table = cell.definition.behaviours.get(behaviour)
    if (table === undefined) {
      throw new Fault(
        'behaviour-unknown',
        `Cannot become "${behaviour}" in "${cell.path}": there is no such behaviour`,
        {
          hint: `Use one of: ${[...cell.definition.behaviours.keys()].join(', ')}.`,
        },
      )
    }
    cell.behaviour = table
  }

  stash(): void {
    stashCurrent(writable(this, this.#cell, 'stash'))
    observation.observer?.stashed(this)
  }

  unstash(): void {
    unstashAll(writable(this, this.#cell, 'unstash'))
  }

  stop(child?: Ref): void {
    const cell = alive(this, this.#cell)
    if (child === undefined) {
      unlessUndone(cell, () => requestStop(cell))
      return
    }
    const ref = localRef(child)
    // Right after a move, a ref has no `cell` although its actor is local.
    const local = (cell.flags & settling) === 0 ? ref.cell : cell.host.cellAt(ref.path)
    const target = findRemoteChildProxy(cell, ref.path) ?? local
    if (target === undefined) return
    if (target.parent !== cell) {
      throw new Fault(
        'child-unknown',
        `Cannot stop "${target.path}" from "${cell.path}": it is not a child of it`,
        {
          hint: 'Use ref.stop() to ask an actor that is not a child.',
        },
      )
    }
    unlessUndone(cell, () => stopPermanently(target, STOPPED))
  }

  persist(name: string, payload?: unknown): Promise<void> {
    const cell = writable(this, this.#cell, 'persist')
    return traced(this, () => persistEvent(cell, name, untraced(payload)))
  }

  persistAll(events: readonly (readonly [name: string, payload?: unknown])[]): Promise<void> {
    const cell = writable(this, this.#cell, 'persist')
    return traced(this, () => persistEvents(cell, untraced(events)))
  }

  committed(): Promise<void> {
    const cell = alive(this, this.#cell)
    gateOf(currentMessage(cell))?.forRequest('wait for the commit')
    return cell.closedGate?.opened() ?? Promise.resolve()
  }

  history(options: object = {}): Promise<never> {
    return historyOf(alive(this, this.#cell), options) as Promise<never>
  }

  save(): Promise<void> {
    return saveState(writable(this, this.#cell, 'save'))
  }

  forget(): Promise<void> {
    return forgetAll(writable(this, this.#cell, 'forget'))
  }

  #startTimer(message: TimerMessage, time: TimerSchedule, options: TimerOptions | undefined): void {
    const cell = alive(this, this.#cell)
    // Any timer may replace a durable one.
    if (cell.definition.isDurable) checkWritable(cell, 'start a timer')
    if (cell.definition.isDurable) refuseReservedKey(cell, message.key)
    const { host } = cell
    message = untraced(message)
    if (cell.definition.isAtomic) message = copyData(message)
    if (host.isStrict) checkPayload(host, `start timer "${message.key}" of "${cell.path}"`, message.payload)
    const asGiven = options?.durable === true ? 'journal' : 'memory'
    const place = cell.definition.isAtomic ? placeOfTimer(cell, message, time, options) : asGiven
    if (place === 'journal') startDurableTimer(cell, message, time, options?.catchUp)
    else if (place === 'memory') {
      checkTimer(cell, message, time)
      if (host.heldWork?.holdsNew(cell) === true) return
      unlessUndone(cell, () => startTimer(cell, message, time), { type: 'timer', message, time })
      cancelDurableTimer(cell, message.key)
    }
    observation.observer?.timerStarted(this, {
      ...message,
      ...time,
      isDurable: place !== 'memory',
      catchesUp: options?.catchUp === 'each',
      hasOwnKey: options?.key !== undefined,
    })
  }
}

function traced<T>(self: ActorSelf, persist: () => T): T {
  const tracer = observation.observer?.tracer
  return tracer === undefined ? persist() : tracer.persisting(self, persist)
}

function roomOf({ definition, extrasIfAny, path }: Cell, option: 'connections' | 'transient'): RoomContext {
  const room = extrasIfAny?.durable?.room
  if (room !== undefined && definition.spec[option] !== undefined) return room
  throw new Fault(
    'definition-invalid',
    `Cannot use "${option}" in "${path}": its definition does not declare it`,
    {
      hint: `Add "${option}" to the options of defineEntity.`,
    },
  )
}

/** In an entity's handler, an effect waits until the message commits. */
function unlessUndone(cell: Cell, effect: () => void, described?: VolatileEffect): void {
  if (cell.atomic?.isOpenFor(currentMessage(cell)) === true) cell.atomic.onCommit(effect, described)
  else effect()
}

/** A private method would cost each self 8 bytes. */
function alive(self: Self, cell: Cell): Cell {
  if (cell.self === self) return cell
  throw expiredFault(cell)
}

function aliveOrPassivated(self: Self, cell: Cell): Cell {
  return cell.self === self || cell.extrasIfAny?.passivatedSelf === self ? cell : alive(self, cell)
}

function writable(self: Self, cell: Cell, attempt: string): Cell {
  checkWritable(alive(self, cell), attempt)
  return cell
}

/** A late callback rarely catches this fault, which must not end the thread that other actors share. */
function expiredFault(cell: Cell): Fault {
  const fault = new Fault(
    'self-expired',
    'Cannot use self: its actor has stopped, restarted, moved or passivated',
    {
      hint: 'Use self.task or self.after for work that outlasts a handler.',
    },
  )
  const line = { level: 'warn', message: 'A callback used self after its incarnation ended', details: fault }
  cell.host.services?.tolerate(fault, () => cell.host.events.emit('log', cell, line))
  return fault
}
