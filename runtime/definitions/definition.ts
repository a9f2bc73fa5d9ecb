// Validates actor definitions and compiles their handler tables.
import { hidingNested } from '../faults/nested-faults.ts'
import { copyData } from '../base/copy-data.ts'
import { Fault } from '../faults/fault.ts'
import { escapeText } from '../faults/escape.ts'
import { tablesOf } from './sql-tables.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ActorSpec, Definition, Handlers, Interceptor, Overflow, Self } from './actor.ts'
import type { DirectiveRule } from './supervision.ts'

/** Default mailbox capacity: about 6 MB of envelopes. */
export const mailboxMessagesDefault = 100_000
/** Largest configurable mailbox capacity. */
export const mailboxMessagesMax = 1_000_000
/** Largest configurable number of attempts per message. */
export const triesMaxMax = 100

/** Default records between snapshots; replaying this many takes a few milliseconds. */
export const snapshotEveryDefault = 1_000
/** Largest configurable snapshot interval. */
export const snapshotEveryMax = 1_000_000

/** Applies an event to a state: changes it in place, or returns the new one. */
export type ApplyEvent = (state: unknown, payload: unknown) => unknown

/** The name of the `on` handler table. */
export const defaultBehaviour = 'on'

/** A compiled handler. */
export interface Handler {
  readonly run: (self: Self, payload: unknown) => unknown
  /** Declared `async`, so it needs a message context that survives `await`. */
  readonly isAsync: boolean
  readonly isGenerator: boolean
  /** Its function is asynchronous or a generator. */
  readonly mayWait: boolean
  readonly isReadOnly: boolean
  /** Its function has a second parameter without a default value. */
  readonly declaresPayload: boolean
  readonly schema: StandardSchemaV1 | undefined
  /** It can be called directly: none of the three above applies, and there are no interceptors. */
  readonly isPlain: boolean
}

type HandlerOwner = Pick<ActorDefinition, 'spec' | 'isAtomic'>

function compileHandler(name: string, run: Handler['run'], { spec, isAtomic }: HandlerOwner): Handler {
  const accepts: Readonly<Record<string, StandardSchemaV1>> = spec.accepts ?? {}
  const schema = Object.hasOwn(accepts, name) ? accepts[name] : undefined
  const isGenerator = run.constructor.name === 'AsyncGeneratorFunction'
  const isReadOnly = spec.readOnly?.includes(name) === true
  // Behind a gate, whatever a handler leaves behind must be attributed to its actor too.
  const isAsync = run.constructor.name === 'AsyncFunction' || spec.outputGate === true || isAtomic
  const isPlain =
    !isGenerator &&
    !isReadOnly &&
    (schema ?? spec.creates) === undefined &&
    (spec.interceptors ?? []).length === 0
  const mayWait = run.constructor.name !== 'Function'
  // What an entity puts into its state must not be shared with a sender in the same thread.
  const onCopy: Handler['run'] = (self, payload) => run(self, copyData(payload))
  const declaresPayload = run.length > 1
  const own = isAtomic ? onCopy : run
  return {
    run: spec.hasBuiltInHandlers === true ? own : hidingNested(own),
    isAsync,
    isGenerator,
    mayWait,
    isReadOnly,
    declaresPayload,
    schema,
    isPlain,
  }
}

/** A handler table that caches its last lookup. */
export class Behaviour {
  readonly name: string
  readonly handlers: ReadonlyMap<string, Handler>
  #lastName = ''
  #lastHandler: Handler | undefined = undefined

  constructor(name: string, table: object, owner: HandlerOwner) {
    this.name = name
    this.handlers = new Map(
      Object.entries(table as Record<string, Handler['run']>).map(([key, run]) => [
        key,
        compileHandler(key, run, owner),
      ]),
    )
  }

  find(message: string): Handler | undefined {
    if (message === this.#lastName) return this.#lastHandler
    const handler = this.handlers.get(message)
    this.#lastName = message
    this.#lastHandler = handler
    return handler
  }
}

/** What `defineActor` really returns; `compiled` narrows a `Definition` to it. */
export class ActorDefinition {
  readonly name: string
  readonly version: number
  readonly spec: ActorSpec<unknown[], unknown, unknown, unknown>
  readonly on: Behaviour
  readonly behaviours: ReadonlyMap<string, Behaviour>
  readonly messagesMax: number
  readonly overflow: Overflow
  readonly triesMax: number
  readonly events: ReadonlyMap<string, ApplyEvent>
  readonly isDurable: boolean
  /** True for `durable: 'state'`. */
  readonly keepsState: boolean
  readonly hasOutputGate: boolean
  /** Made by `defineEntity`: each message is one record, or nothing. */
  readonly isAtomic: boolean
  /** An entity or a workflow, whose senders give it copies. */
  readonly ownsPayloads: boolean
  /**
   * Set by `defineSupervisor`, whose state holds definitions. A move carries this instead, and the target makes its own
   * state if its digest is the same. An earlier release takes it as the state, and reads `listed`.
   */
  childList: { readonly digest: string; readonly listed: readonly object[] } | undefined = undefined
  /** @internal Set by `defineSupervisor`: the rules of the listed children that have some, by name. */
  listedDirectives: ReadonlyMap<string, readonly DirectiveRule[]> | undefined = undefined
  /** @internal Set by `definePool`. */
  pool: { readonly hasOwnIntensity: boolean } | undefined = undefined
  /** @internal Set for a remote child's proxy: whether part of that child's tree has yet to start. */
  standsForUnready: ((state: unknown) => boolean) | undefined = undefined
  /** @internal Set by an app with `tenants` that lists it. Its index then has the tenant of each entity. */
  belongsToTenants = false
  /** An entity with `connections` or `transient`. */
  readonly isRoom: boolean
  readonly creates: ReadonlySet<string> | undefined
  /** Records between snapshots. */
  readonly snapshotEvery: number
  readonly readOnly: ReadonlySet<string>
  readonly interceptors: readonly Interceptor[]
  readonly resources: readonly (readonly [name: string, open: (self: Self) => unknown])[]

  constructor(name: string, spec: ActorSpec<unknown[], unknown, unknown, unknown>, isAtomic = false) {
    checkDefinition(name, spec)
    if (isAtomic) checkRoom(name, spec)
    this.isAtomic = isAtomic
    this.ownsPayloads = isAtomic || spec.checksEvents === true
    this.isRoom = isAtomic && (spec.connections ?? spec.transient) !== undefined
    this.name = name
    this.spec = spec
    this.version = spec.version ?? 1
    this.on = new Behaviour(defaultBehaviour, spec.on as object, this)
    const tables = Object.entries((spec.behaviours ?? {}) as Record<string, object>)
    this.behaviours = new Map([
      [defaultBehaviour, this.on],
      ...tables.map(([key, table]) => [key, new Behaviour(key, table, this)] as const),
    ])
    this.messagesMax = spec.mailbox?.messagesMax ?? mailboxMessagesDefault
    this.overflow = spec.mailbox?.overflow ?? 'reject'
    this.triesMax = spec.triesMax ?? 1
    this.events = new Map(Object.entries<ApplyEvent>(spec.events ?? {}))
    this.keepsState = spec.durable === 'state'
    this.isDurable = this.keepsState || spec.events !== undefined
    this.hasOutputGate = spec.outputGate === true || isAtomic
    if (this.hasOutputGate && !isAtomic) checkOutputGate(this)
    this.snapshotEvery = spec.snapshots?.every ?? snapshotEveryDefault
    this.readOnly = new Set(spec.readOnly)
    this.interceptors = (spec.interceptors ?? []).map(hidingNested)
    this.resources = Object.entries<(self: Self) => unknown>(spec.resources ?? {})
    if (isAtomic) checkList(name, 'creates', spec.creates, 'string')
    this.creates = isAtomic && spec.creates !== undefined ? new Set(spec.creates) : undefined
    if (isAtomic) checkList(name, 'recreates', spec.recreates, 'string')
    for (const message of isAtomic ? (spec.recreates ?? []) : [])
      if (this.creates?.has(message) !== true)
        refuse(name, `recreates lists "${escapeText(message, 40)}", which is not in creates`)
    for (const message of this.creates ?? [])
      if (!this.understands(message) || this.readOnly.has(message))
        refuse(name, `creates lists "${escapeText(message, 40)}", which has no handler or is read-only`)
    for (const message of this.readOnly)
      if (!this.understands(message))
        refuse(name, `readOnly lists "${escapeText(message, 40)}", which has no handler`)
    for (const message of spec.internal === true ? [] : (spec.internal ?? []))
      if (!this.understands(message))
        refuse(name, `internal lists "${escapeText(message, 40)}", which has no handler`)
  }

  /** Whether only code on trusted nodes may send the message. */
  isInternal(message: string): boolean {
    const { internal } = this.spec
    return internal === true || internal?.includes(message) === true
  }

  /** The version of an event's payload. */
  eventVersion(event: string): number {
    return (this.spec.eventVersions as Readonly<Record<string, number>> | undefined)?.[event] ?? 1
  }

  /** Whether any behaviour has a handler of that name. */
  understands(message: string): boolean {
    if (this.on.handlers.has(message)) return true
    for (const table of this.behaviours.values()) if (table.handlers.has(message)) return true
    return false
  }

  /** All message names, sorted. */
  messages(): string[] {
    const names = new Set<string>()
    for (const table of this.behaviours.values()) for (const name of table.handlers.keys()) names.add(name)
    return [...names].toSorted()
  }
}

/** Gives `self` in handler tables its contextual type from the state and events. */
interface Tables<S, E, R> {
  readonly on: Handlers<S, E, R>
  readonly behaviours?: Readonly<Record<string, Handlers<S, E, R>>>
}

/**
 * Defines a kind of actor. The handler table is the protocol: names, payloads and replies of `tell` and `ask` are inferred from it.
 * @param name letters, digits, `-`, `_` and `.`, starting with a letter; unique in a node
 * @param spec state factory, events, handlers, hooks and options, in this order: the types of each follow from those before
 * @throws {Fault} `definition-invalid` a part is missing, of the wrong kind or out of range
 * @example
 * const counter = defineActor('counter', {
 *   state: () => ({ count: 0 }),
 *   on: { increment(self, by: number) { self.state.count += by } },
 * })
 */
export function defineActor<
  A extends unknown[] = [],
  S = unknown,
  E = {},
  H = unknown,
  B = unknown,
  R = unknown,
  F = unknown,
  N extends string = string,
  V = unknown,
>(name: N, spec: ActorSpec<A, S, H, B, E, R, F, V> & Tables<S, E, R>): Definition<A, S, H, B, F, N, V, E> {
  // The compiled form forgets the author's types; a Definition's type parameters carry them on.
  const compiledSpec = spec as unknown as ActorSpec<unknown[], unknown, unknown, unknown>
  return new ActorDefinition(name, compiledSpec) as never
}

/** Narrows what a caller gave as a definition. @throws {Fault} `definition-invalid` */
export function compiled(definition: unknown): ActorDefinition {
  if (definition instanceof ActorDefinition) return definition
  throw new Fault(
    'definition-invalid',
    `Cannot use a ${typeof definition} as a definition: it was not made by defineActor`,
    {
      hint: 'Pass what defineActor or defineSupervisor returned.',
    },
  )
}

function checkDefinition(name: unknown, spec: ActorSpec<unknown[], unknown, unknown, unknown>): void {
  if (typeof name !== 'string' || !/^[A-Za-z][\w.-]{0,63}$/.test(name)) {
    refuse(String(name), 'its name is not 1 to 64 letters, digits, "-", "_" or "." starting with a letter')
  }
  if (typeof spec !== 'object' || spec === null) refuse(name, 'the second argument is not an object')
  checkTable(name, 'on', spec.on)
  for (const [key, table] of Object.entries(spec.behaviours ?? {})) {
    if (key === defaultBehaviour) refuse(name, `behaviours.${key} takes the name of the default behaviour`)
    checkTable(name, `behaviours.${key}`, table)
  }
  for (const hook of [
    'state',
    'started',
    'recovered',
    'stopping',
    'down',
    'upgrade',
    'downgrade',
    'upcast',
    'breakerKey',
    'index',
    'search',
    'view',
  ] as const) {
    if (spec[hook] !== undefined && typeof spec[hook] !== 'function')
      refuse(name, `${hook} is not a function`)
  }
  checkRange(name, 'version', spec.version, Number.MAX_SAFE_INTEGER)
  checkRange(name, 'mailbox.messagesMax', spec.mailbox?.messagesMax, mailboxMessagesMax)
  checkRange(name, 'stuckMs', spec.stuckMs, Number.MAX_SAFE_INTEGER)
  checkRange(name, 'triesMax', spec.triesMax, triesMaxMax)
  if (spec.concurrency !== undefined && spec.concurrency !== 'adaptive')
    refuse(name, `concurrency is ${escapeText(String(spec.concurrency), 40)}, not adaptive`)
  checkDurability(name, spec)
  checkIndex(name, spec)
  if (spec.resources !== undefined) checkTable(name, 'resources', spec.resources)
  checkList(name, 'readOnly', spec.readOnly, 'string')
  if (spec.internal !== true) checkList(name, 'internal', spec.internal, 'string')
  checkList(name, 'interceptors', spec.interceptors, 'function')
  const overflow = spec.mailbox?.overflow
  if (overflow !== undefined && !['reject', 'drop-newest', 'drop-oldest'].includes(overflow)) {
    refuse(name, `mailbox.overflow is ${escapeText(overflow, 40)}, not reject, drop-newest or drop-oldest`)
  }
}

function checkDurability(name: string, spec: ActorSpec<unknown[], unknown, unknown, unknown>): void {
  const { durable, events, durability } = spec
  if (durable !== undefined && durable !== 'state')
    refuse(name, `durable is ${escapeText(durable, 40)}, not state`)
  if (durable !== undefined && events !== undefined) refuse(name, 'events and durable are mutually exclusive')
  if (durability !== undefined && !['local', 'mirrored'].includes(durability))
    refuse(name, `durability is ${escapeText(durability, 40)}, not local or mirrored`)
  if (durability !== undefined && durable === undefined && events === undefined)
    refuse(name, 'durability requires events or durable')
  for (const part of ['index', 'view'] as const)
    if (spec[part] !== undefined && durable === undefined && events === undefined)
      refuse(name, `${part} requires events or durable`)
  if (events !== undefined) checkTable(name, 'events', events)
  checkRange(name, 'indexVersion', spec.indexVersion, Number.MAX_SAFE_INTEGER)
  checkRange(name, 'keepKeysMs', spec.keepKeysMs, Number.MAX_SAFE_INTEGER)
  checkRange(name, 'snapshots.every', spec.snapshots?.every, snapshotEveryMax)
  for (const [event, version] of Object.entries<number>(spec.eventVersions ?? {})) {
    if (events === undefined || !Object.hasOwn(events, event))
      refuse(name, `eventVersions.${escapeText(event, 40)} is not a declared event`)
    checkRange(name, `eventVersions.${event}`, version, Number.MAX_SAFE_INTEGER)
  }
}

const connectionRanges: Readonly<Record<string, readonly [min: number, max: number]>> = {
  graceMs: [0, 86_400_000],
  silenceMs: [300, 60_000],
  frameBytesMax: [1, 4_194_304],
  framesPerSecondMax: [1, 1_000_000],
  unsentBytesMax: [1, 16_777_216],
}

function checkRoom(name: string, spec: ActorSpec<unknown[], unknown, unknown, unknown>): void {
  const { connections = {}, reopensOnUndo = [], resources = {}, readOnly = [] } = spec
  if (spec.transient !== undefined && typeof spec.transient !== 'function')
    refuse(name, 'transient is not a function')
  if (spec.transient?.constructor.name === 'AsyncFunction')
    refuse(name, 'transient is async; load such data in started or in resources')
  if (typeof connections !== 'object' || connections === null)
    refuse(name, 'connections is not an object; {} takes the defaults')
  const { data, ...limits } = connections
  if (data !== undefined && typeof data?.['~standard']?.validate !== 'function')
    refuse(name, 'connections.data is not a Standard Schema')
  for (const [option, value] of Object.entries<number | undefined>(limits)) {
    const [min, max] =
      connectionRanges[option] ?? refuse(name, `connections has no option "${escapeText(option, 40)}"`)
    if (value !== undefined && !(Number.isInteger(value) && value >= min && value <= max))
      refuse(name, `connections.${option} is ${String(value)}, not a whole number from ${min} to ${max}`)
  }
  if (spec.connections !== undefined && (readOnly.includes('connected') || readOnly.includes('disconnected')))
    refuse(name, 'connected and disconnected cannot be read-only')
  checkList(name, 'reopensOnUndo', reopensOnUndo, 'string')
  for (const resource of reopensOnUndo)
    if (!Object.hasOwn(resources, resource))
      refuse(name, `reopensOnUndo lists "${escapeText(resource, 40)}", which is no resource`)
}

function checkIndex(name: string, spec: ActorSpec<unknown[], unknown, unknown, unknown>): void {
  const { orders = [], carries = [] } = spec
  for (const part of ['orders', 'carries', 'search'] as const)
    if (spec[part] !== undefined && spec.index === undefined) refuse(name, `${part} requires index`)
  checkList(name, 'carries', carries, 'string')
  if (spec.columns !== undefined) tablesOf({ name, spec })
  const isOrder = (order: unknown): boolean =>
    Array.isArray(order) &&
    order.length >= 2 &&
    order.length <= 4 &&
    order.every((field) => typeof field === 'string' && !carries.includes(field))
  if (!Array.isArray(orders) || orders.length > 8 || !orders.every(isOrder))
    refuse(name, 'orders is not up to eight lists, each of two to four fields that are not carried')
}

/** These would see the state before it is durable, where the gate cannot hold what they send. */
function checkOutputGate({ name, spec, behaviours }: ActorDefinition): void {
  if (spec.events === undefined) refuse(name, 'outputGate requires events')
  for (const part of ['readOnly', 'down', 'stopping'] as const)
    if (spec[part] !== undefined) refuse(name, `outputGate cannot be combined with ${part}`)
  for (const { handlers } of behaviours.values())
    for (const [message, { isGenerator }] of handlers)
      if (isGenerator) refuse(name, `outputGate cannot be combined with the streaming handler "${message}"`)
}

function checkTable(name: string, where: string, table: unknown): void {
  if (typeof table !== 'object' || table === null) refuse(name, `${where} is not a table of handlers`)
  for (const [key, handler] of Object.entries(table)) {
    if (typeof handler !== 'function') refuse(name, `${where}.${escapeText(key, 40)} is not a function`)
    if (key.startsWith('$'))
      refuse(name, `${where}.${escapeText(key, 40)} begins with "$", which is reserved for system messages`)
  }
}

function checkList(name: string, where: string, list: unknown, type: 'string' | 'function'): void {
  if (list === undefined || (Array.isArray(list) && list.every((item) => typeof item === type))) return
  refuse(name, `${where} is not an array of ${type}s`)
}

function checkRange(name: string, where: string, value: number | undefined, max: number): void {
  if (value === undefined || (Number.isInteger(value) && value >= 1 && value <= max)) return
  refuse(name, `${where} is ${String(value)}, not a whole number from 1 to ${max}`)
}

export function refuse(name: string, why: string): never {
  throw new Fault('definition-invalid', `Cannot define "${escapeText(name, 64)}": ${why}`, {
    hint: 'Fix the definition; docs/reference/api/troupe.md lists the options.',
  })
}
