// The rules in which an app says who may do what, and their translation into one form.
import { decodeKey } from '../../runtime/contracts/entity-key.ts'
import { appInvalid } from '../platform/modules/loadable-app.ts'
import type { Self } from '../../runtime/definitions/actor.ts'
import type { Where } from '../../runtime/contracts/query.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { Role } from '../commands/framework/signature.ts'

export interface AccessContext {
  /** With the roles and attributes that it has now. */
  readonly caller: Caller
  /** The tenant of the entity or the query, in which the rule runs. Empty for a shared type. */
  readonly tenant: string
  /** For asking entities, such as a team for its members. */
  readonly entity: Self['entity']
}

export interface QueryContext extends AccessContext {
  /** For finding entities, such as the caller's teams. No access rule applies to it. */
  readonly query: OmitThisParameter<Self['query']>
}

export interface AccessAttempt extends AccessContext {
  /** The entity's key, unescaped. */
  readonly key: string
  /** `message` is an ask, a tell or a stream. `query` is asked for each row. */
  readonly operation: 'message' | 'watch' | 'events' | 'presence' | 'topic' | 'query'
  /** For `message`, its name. */
  readonly message: string | undefined
}

export interface AccessRule extends Omit<ExposedMessages, 'path' | 'allows'> {
  /** Clients may subscribe to `topic(self.path)` of these entities. */
  readonly topic?: boolean
  /** `true` lets clients query all rows. A function selects the caller's rows, which `allows` then checks one by one. */
  readonly query?: boolean | ((context: QueryContext) => Where | Promise<Where>)
  /** Only `true` allows. It is asked again while an operation is open. */
  allows?(this: void, attempt: AccessAttempt): boolean | Promise<boolean>
}

export interface Exposure {
  readonly role: Role
  /** Opens a type that belongs to tenants to a global role, in every tenant that exists. */
  readonly tenant?: 'any' | undefined
  /** Narrows access further, for example to the caller's own entity. Only `true` allows. */
  allows?(caller: Caller, pathOrTopic: string): boolean | Promise<boolean>
}

export interface ExposedMessages extends Exposure {
  /** `*` matches one segment and `**` several. */
  readonly path: string
  /** A user's payload reaches a handler only through its schema in `accepts`. */
  readonly messages?: readonly string[]
  /** For a workflow, the signals that clients may send. */
  readonly signals?: readonly string[]
  /** Clients may watch the `view` of these entities. */
  readonly watch?: boolean
  /** The events of these entities that clients may read, with their whole payloads. */
  readonly events?: readonly string[]
  /** Clients may be present at these entities, and see who else is. With a `connected` handler, all else that this rule opens needs a seat. */
  readonly presence?: boolean
  /** With `presence`: Troupe's client may join too, although an endpoint with `authenticate` leads to this type. */
  readonly seats?: boolean
}

export interface ExposedQuery extends Exposure {
  /** An entity type with an index. */
  readonly query: string
  /** Conditions that are added to each of the caller's queries. Without it, the caller sees all entities' fields. */
  where?(caller: Caller): Where | Promise<Where>
}

export interface ExposedTopic extends Exposure {
  /** `*` matches one segment and `**` several. */
  readonly topic: string
}

/** @internal */
export interface Rule extends Omit<AccessRule, 'allows'> {
  /** Of paths or topics. A rule for queries has `TYPE/*`. */
  readonly glob: string
  readonly pattern: RegExp
  /** Set if the rule must name an entity type. */
  readonly type?: string
  readonly allows: ((attempt: Omit<AccessAttempt, 'key'>, path: string) => unknown) | undefined
}

interface Declared {
  readonly name: string
  readonly access?: Readonly<Record<string, AccessRule | readonly AccessRule[]>>
  readonly expose?: readonly (ExposedMessages | ExposedQuery)[]
  readonly topics?: readonly ExposedTopic[]
}

/** The kinds of value that each key takes. */
type Shape = Readonly<Record<string, readonly string[]>>

const entityShape: Shape = {
  messages: ['list'],
  signals: ['list'],
  watch: ['boolean'],
  events: ['list'],
  presence: ['boolean'],
  seats: ['boolean'],
}

function checkShape(app: string, glob: string, rule: object, shape: Shape): void {
  for (const [key, value] of Object.entries<unknown>({ role: undefined, ...rule })) {
    const kinds = shape[key]
    if (kinds === undefined)
      throw appInvalid(
        app,
        `its rule for "${glob}" cannot have "${key}"`,
        `Use: ${Object.keys(shape).join(', ')}.`,
      )
    // An `allows` that is undefined by mistake, as after a wrong import, would open the rule to everybody.
    if (value === undefined && key !== 'role' && key !== 'allows') continue
    if (!kinds.includes(Array.isArray(value) ? 'list' : typeof value))
      throw appInvalid(app, `its rule for "${glob}" has no valid "${key}"`, `Use a ${kinds.join(' or a ')}.`)
  }
  if (typeof glob !== 'string')
    throw appInvalid(app, 'a rule names no path or topic', 'Add one, such as "room/*".')
}

/** @throws {Fault} `app-invalid` a rule has a key or value that would have no effect @internal */
export function rulesOf({ name, access = {}, expose = [], topics = [] }: Declared): Rule[] {
  const located = (glob: string, rule: object, shape: Shape): Pick<Rule, 'glob' | 'pattern' | 'messages'> => {
    checkShape(name, glob, rule, { role: ['string'], tenant: ['string'], allows: ['function'], ...shape })
    const { signals, messages = [] } = rule as Partial<ExposedMessages>
    const implied = signals && { messages: [...new Set([...messages, 'signal'])] }
    return { glob, pattern: new RegExp(globSource(glob), 's'), ...implied }
  }
  const typeRules: Rule[] = []
  for (const [type, rules] of Object.entries(access)) {
    for (const rule of [rules].flat()) {
      const place = located(`${type}/*`, rule, {
        ...entityShape,
        topic: ['boolean'],
        query: ['boolean', 'function'],
      })
      typeRules.push({ ...rule, ...place, type, allows: byKey(type, rule) })
    }
  }
  return [
    ...typeRules,
    ...expose.map((rule): Rule => {
      if (!('query' in rule))
        return {
          ...rule,
          ...located(rule.path, rule, { path: ['string'], ...entityShape }),
          allows: byPath(rule),
        }
      const place = located(`${rule.query}/*`, rule, { query: ['string'], where: ['function'] })
      const where = rule.where?.bind(rule)
      const query: Rule['query'] = where === undefined || (({ caller }) => where(caller))
      return {
        ...place,
        role: rule.role,
        tenant: rule.tenant,
        type: rule.query,
        query,
        allows: byPath(rule),
      }
    }),
    ...topics.map((rule) => ({
      ...located(rule.topic, rule, { topic: ['string'] }),
      role: rule.role,
      tenant: rule.tenant,
      topic: true,
      allows: byPath(rule),
    })),
  ]
}

/** The source of a regular expression, for the flag `s`. */
export function globSource(glob: string): string {
  return `^${RegExp.escape(glob).replaceAll('\\*\\*', '.+').replaceAll('\\*', '[^/]+')}$`
}

function byKey(type: string, { allows }: AccessRule): Rule['allows'] {
  if (allows === undefined) return undefined
  return ({ caller, tenant, operation, message, entity }, path) => {
    const key = decodeKey(path.slice(type.length + 1))
    return key !== undefined && allows({ caller, tenant, operation, message, entity, key })
  }
}

function byPath(rule: Exposure): Rule['allows'] {
  return rule.allows === undefined ? undefined : ({ caller }, path) => rule.allows?.(caller, path)
}
