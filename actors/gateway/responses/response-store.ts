// Keeps the conversations of the Responses API in the cluster, so that any node and any provider can continue them.
import { hash } from 'node:crypto'
import { Fault, formatLevels } from 'troupe'
import { invalidRequest } from '../protocol/errors.ts'
import { originField, ownItemId } from '../protocol/foreign-history.ts'
import { parseJson } from '../protocol/json.ts'
import { itemsOf } from '../protocol/responses-to-chat.ts'
import { accountObjectOf } from './account-object.ts'
import { eventsIn, isEssential, partialOutput } from './partial-response.ts'
import { objectsCreated, objectsUsed } from './provider-objects.ts'
import { linkAt, storedResponse } from './stored-response.ts'
import type { Node } from 'troupe'
import type { KeyClient } from '../keys/key-client.ts'
import type { Json, RequestBody, ResponseItem } from '../protocol/types.ts'
import type { ProviderRequest } from '../providers/provider-request.ts'
import type { Route } from '../providers/routing.ts'
import type { ObjectName } from './provider-objects.ts'
import type { Stored } from './stored-response.ts'

/** How long the gateway keeps a response of the Responses API. */
const responseTtlMsDefault = 30 * 86_400_000
/** Characters of input in one link, which must fit a journal record. */
const linkLength = 2_000_000
/** Not a valid tenant. It marks the providers' ids that belong to some tenant. */
const anyTenant = ':any'
/** Ids of a provider's items, files and other objects in one gateway request. */
const providerObjectsMax = 10_000
/** For the marks of objects that a provider can keep until they are deleted. */
const centuryMs = 36_500 * 86_400_000
const lookupsAtOnce = 64
/** The kinds of items that every provider can be given, or can do without. */
const portableItems: ReadonlySet<unknown> = new Set(['message', 'function_call', 'reasoning'])
const retried = { retry: true } as const

function notFound(id: string, status: number, providerCode: string): Fault {
  return new Fault('model-response-unknown', `"${id.slice(0, 100)}" is not stored for this key's tenant`, {
    hint: 'It has expired, was created with store: false, or may belong to another tenant. Send the whole conversation as input.',
    details: { status, providerCode },
  })
}

const isOwn = (id: string): boolean => id.startsWith('resp_tg')
const isReference = ({ type, role }: ResponseItem): boolean =>
  type === 'item_reference' || (type ?? role) === undefined
const tooManyObjects = (): Fault =>
  invalidRequest(`it has over ${providerObjectsMax} ids of items, files and other objects`)

/** Leads from a provider's item id to its response, so that deleting the response also deletes the item's content. */
interface ItemPointer {
  readonly responseId: string
  readonly origin: string
}

export interface Expanded {
  readonly body: RequestBody
  readonly inherited: number
  readonly previousId?: string
}

/** Keeps one request to the objects that its tenant may use in the provider's account. */
export interface Ownership {
  /** Takes the translated request, because translation unpacks parts that can have ids. */
  check(request: ProviderRequest): Promise<void>
  /** Must end before the client sees the answers, because an object without a mark is open to every tenant. */
  record(request: ProviderRequest, answers: readonly (Json | string)[]): Promise<void>
}

/** What happens when a tenant uses a file or a vector store that another one has used first. */
interface Owners {
  isEnforced(): boolean
  warn(message: string): void
}

export class ResponseStore {
  readonly #node: Pick<Node, 'entity' | 'formatLevel'>
  readonly #owners: Owners
  readonly #keys: KeyClient
  readonly #ttlMs: number
  /** How long a provider is taken to keep a response. */
  readonly #markTtlMs: number

  constructor(
    node: Pick<Node, 'entity' | 'formatLevel'>,
    keys: KeyClient,
    owners: Owners,
    ttlMs: number = responseTtlMsDefault,
  ) {
    this.#node = node
    this.#owners = owners
    this.#keys = keys
    this.#ttlMs = ttlMs
    this.#markTtlMs = Math.max(ttlMs, responseTtlMsDefault)
  }

  /**
   * Replaces `previous_response_id`, and references to stored items, with their content. An id that
   * is not stored is left to the provider, unless it may be another tenant's. `inherited` counts the earlier items.
   */
  async expand(body: RequestBody, tenant: string, { targets }: Route): Promise<Expanded> {
    if (this.#ttlMs === 0) return { body, inherited: 0 }
    const { previous_response_id: id, ...rest } = body
    const earlier = typeof id === 'string' ? await this.#conversation(id, tenant) : undefined
    const isNative = targets.some(({ provider }) => provider.hasResponses)
    if (
      typeof id === 'string' &&
      !earlier &&
      (!isNative || isOwn(id) || (await this.#isWithheld(id, tenant)))
    )
      throw notFound(id, 400, 'previous_response_not_found')
    const input = [...(earlier ?? [])]
    const outputs = new Map<string, Promise<ResponseItem[]>>()
    const find = async (responseId: string, itemId: unknown) => {
      if (!outputs.has(responseId)) outputs.set(responseId, this.#output(responseId, tenant))
      return (await outputs.get(responseId))?.find((one) => one.id === itemId)
    }
    const resolve = async (item: ResponseItem): Promise<ResponseItem | []> => {
      if (!isReference(item)) return item
      const key = ownItemId.exec(String(item.id))?.[1]
      if (key) {
        const own = await find(`resp_${key}`, item.id)
        if (own === undefined) throw notFound(String(item.id), 404, 'item_not_found')
        return own
      }
      const pointer = await this.#load(String(item.id), `:item ${tenant}`)
      if (pointer === undefined) return item
      const { responseId, origin } = JSON.parse(pointer.response) as ItemPointer
      const found = await find(responseId, item.id)
      if (found === undefined || (origin !== '' && !portableItems.has(found.type))) return item
      // No provider has the items of an unfinished response, so a reference would fail in every later request.
      if (origin === '' && !isEssential(found)) return []
      return Object.assign({ [originField]: origin }, found)
    }
    const unresolved = [...itemsOf(body)]
    if (unresolved.filter(isReference).length > providerObjectsMax) throw tooManyObjects()
    while (unresolved.length > 0)
      input.push(...(await Promise.all(unresolved.splice(0, lookupsAtOnce).map(resolve))).flat())
    if (earlier) return { body: { ...rest, input }, inherited: earlier.length, previousId: id as string }
    return { body: outputs.size > 0 ? { ...body, input } : body, inherited: 0 }
  }

  keepsDraft({ body }: Expanded): boolean {
    return this.#ttlMs > 0 && !body['previous_response_id']
  }

  /** `offset` is the length of the draft so far. */
  async addToDraft(
    id: string,
    tenant: string,
    { offset, frames, newItems }: { offset: number; frames: string; newItems: readonly Json[] },
  ): Promise<void> {
    const draft = this.#entity(id, `:draft ${tenant}`)
    const stored = { version: 1, input: '[]', response: frames } as const
    await Promise.all([
      offset === 0 ? draft.ask('save', { stored, ttlMs: this.#ttlMs }, retried) : draft.ask('append', frames),
      this.#pointTo({ responseId: id, origin: '' }, newItems, tenant),
    ])
  }

  /** If the message is lost, the draft expires like a response. */
  discardDraft(id: string, tenant: string): void {
    this.#entity(id, `:draft ${tenant}`).tell('delete')
  }

  /** `origin` names the target that keeps the response. It is empty for an unfinished response, which none keeps. */
  async save(
    { body, inherited, previousId }: Expanded,
    response: Json,
    tenant: string,
    origin = '',
  ): Promise<void> {
    if (body['store'] === false || this.#ttlMs === 0) return
    // Only the provider has the start of a conversation that began there, so its tenant continues it there.
    const isOutside = Boolean(body['previous_response_id'])
    const id = String(response['id'])
    if (!isOwn(id))
      await this.#entity(id, anyTenant).ask(
        'save',
        markOf(isOutside ? tenant : null, this.#markTtlMs),
        retried,
      )
    if (isOutside) return
    const isLinked = previousId !== undefined && (await this.#load(previousId, tenant))
    let previous = isLinked ? this.#entity(previousId, tenant).path : undefined
    let rest = JSON.stringify(itemsOf(body).slice(isLinked ? inherited : 0))
    while (rest !== '') {
      let input = rest.slice(0, linkLength)
      if (!input.isWellFormed()) input = input.slice(0, -1)
      rest = rest.slice(input.length)
      const link = this.#entity(id, rest ? `:${rest.length} ${tenant}` : tenant)
      const stored = { version: 2, previous, input, response: rest ? '' : JSON.stringify(response) } as const
      await link.ask('save', { stored, ttlMs: this.#ttlMs }, retried)
      previous = link.path
    }
    await this.#pointTo({ responseId: id, origin }, response['output'] as Json[], tenant)
  }

  /** The gateway's own item ids contain their response's id, so they need no pointer. */
  async #pointTo(pointer: ItemPointer, items: readonly Json[], tenant: string): Promise<void> {
    if (isOwn(pointer.responseId)) return
    // A draft's write can arrive late, and must not replace the pointer of the finished response.
    const mark = { ...markOf(pointer, this.#ttlMs), keepsFirst: pointer.origin === '' }
    await Promise.all(
      items.map(({ id }) => this.#entity(String(id), `:item ${tenant}`).ask('save', mark, retried)),
    )
  }

  /** `isReadOnly` is for a request that adds nothing to its conversation or container. */
  ownership(tenant: string, isReadOnly = false): Ownership | undefined {
    if (this.#ttlMs === 0) return undefined
    const known = new Set<ObjectName>()
    return {
      check: async (request) => {
        const names = new Set(objectsUsed(request))
        if (names.size > providerObjectsMax) throw tooManyObjects()
        const checkOne = async (name: ObjectName): Promise<void> => {
          const isWritten = !isReadOnly && /^(conversation|container) /.test(name)
          if (
            !(await this.#mayUse(name, tenant, isWritten ? centuryMs : undefined)) ||
            !(await this.#owns(name, tenant))
          )
            throw notFound(name, 404, name.replace(/ .*/s, '_not_found'))
          known.add(name)
        }
        const unchecked = [...names.difference(known)]
        while (unchecked.length > 0) await Promise.all(unchecked.splice(0, lookupsAtOnce).map(checkOne))
      },
      record: async (request, answers) => {
        const names = answers.flatMap((one) =>
          typeof one === 'string' ? [] : [...objectsCreated(request, one)],
        )
        try {
          for (const name of new Set(names).difference(known)) {
            const expires = /^(item|audio) /.test(name) && !request.body['conversation']
            const ttlMs = expires ? this.#markTtlMs : centuryMs
            // A compatible server can give the same item id to several tenants.
            if (!(await this.#mayUse(name, tenant, ttlMs)) && name.startsWith('item '))
              await this.#entity(name, `:also ${tenant}`).ask('save', markOf(tenant, ttlMs), retried)
            known.add(name)
          }
        } catch (cause) {
          throw new Fault('gateway-unavailable', 'Cannot store which tenant owns the answer', {
            hint: 'Discard any partial output and retry.',
            cause,
          })
        }
      },
    }
  }

  /** A file or a vector store belongs to the first tenant that uses it, unless an operator has shared it. */
  async #owns(name: ObjectName, tenant: string): Promise<boolean> {
    if (!/^(file|store) /.test(name) || this.#node.formatLevel < formatLevels.gatewayObjects) return true
    const use = { name, tenant, isEnforced: this.#owners.isEnforced() }
    const verdict = await accountObjectOf(this.#node, name).ask('use', use, retried)
    if (verdict === 'foreign')
      this.#owners.warn(
        `The tenant ${tenant} uses another tenant's ${name.slice(0, 100)}. See "troupe gateway objects".`,
      )
    return verdict !== 'refused'
  }

  /** With `claimMs`, an object without an owner becomes the tenant's for that long. */
  async #mayUse(name: ObjectName, tenant: string, claimMs: number | undefined): Promise<boolean> {
    const entity = this.#entity(name, ':object')
    let mark = await entity.ask('get', undefined, retried)
    if (!mark && claimMs) {
      await entity.ask('save', { ...markOf(tenant, claimMs), keepsFirst: true }, retried)
      mark = await entity.ask('get', undefined, retried)
    }
    if (!mark || mark.response === JSON.stringify(tenant)) return true
    return (await this.#load(name, `:also ${tenant}`)) !== undefined
  }

  async get(id: string, tenant: string): Promise<unknown> {
    const stored = await this.#load(id, tenant)
    if (stored === undefined) throw notFound(id, 404, 'response_not_found')
    return parseJson(stored.response)
  }

  async delete(id: string, tenant: string): Promise<Json> {
    if (await this.#load(id, `:draft ${tenant}`))
      await this.#entity(id, `:draft ${tenant}`).ask('delete', undefined, retried)
    else await this.get(id, tenant)
    await this.#entity(id, tenant).ask('delete', undefined, retried)
    return { id, object: 'response', deleted: true }
  }

  async #output(id: string, tenant: string): Promise<ResponseItem[]> {
    const stored = await this.#load(id, tenant)
    if (stored) return outputOf(stored)
    const draft = await this.#load(id, `:draft ${tenant}`)
    // The response can replace its draft between the two reads.
    return draft ? partialOutput(eventsIn(draft.response)) : outputOf(await this.#load(id, tenant))
  }

  async #load(id: string, tenant: string): Promise<Stored | undefined> {
    const stored = await this.#entity(id, tenant).ask('get', undefined, retried)
    return stored?.isDeleted ? undefined : stored
  }

  /**
   * A missing mark proves nothing: a write can fail, and a stream shows its id before it ends. So an id without one
   * passes only if no other tenant can own it, which the key store has recorded before any request leaves.
   */
  async #isWithheld(id: string, tenant: string): Promise<boolean> {
    const mark = await this.#load(id, anyTenant)
    if (mark) return mark.response !== JSON.stringify(tenant)
    return !(await this.#keys.isOnlyTenant(tenant))
  }

  async #conversation(id: string, tenant: string): Promise<ResponseItem[] | undefined> {
    const turns: { input: string; response: string }[] = []
    for (let link = await this.#load(id, tenant); link;) {
      const later = turns.at(-1)
      if (later && link.response === '') later.input = link.input + later.input
      else turns.push({ ...link })
      if (link.previous === undefined)
        return turns
          .toReversed()
          .flatMap((turn) => (parseJson(turn.input) as ResponseItem[]).concat(outputOf(turn)))
      link = await linkAt(this.#node, link.previous)?.ask('get', undefined, retried)
    }
    return undefined
  }

  #entity(id: string, tenant: string) {
    return this.#node.entity(storedResponse, hash('sha256', `${tenant} ${id}`))
  }
}

function markOf(value: ItemPointer | string | null, ttlMs: number): { stored: Stored; ttlMs: number } {
  return { stored: { version: 1, input: '[]', response: JSON.stringify(value) }, ttlMs }
}

function outputOf(stored: { response: string } | undefined): ResponseItem[] {
  return stored ? (parseJson(stored.response) as { output: ResponseItem[] }).output : []
}
