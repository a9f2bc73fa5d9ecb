// tenant erase: removes everything that belongs to a tenant.
//
// 1. The tombstone is stored. From then on, requests are refused, and an actor of the tenant that starts runs no code.
// 2. The actors that had already started are killed, and the queues release their slots and drop their histories.
// 3. The stored entities are erased, and the tenant's own entity last. Apps erase their copies with each of them.
// Every step can be repeated, and the tombstone's timer repeats them until the last has ended.
import { inAllTenants } from '../../../../runtime/cell/tenants/scope.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { queueKey, queueLimits } from '../../../features/patterns/queue.ts'
import { tombstone } from '../../../features/tenants/tombstone.ts'
import { listActors } from '../../admin/statistics/list-actors.ts'
import { defineCommand } from '../../framework/define.ts'
import { execute } from '../../framework/dispatch/execute.ts'
import { readStored } from '../../framework/dispatch/stored-entity.ts'
import { inputOf } from '../../framework/input.ts'
import { text } from '../../framework/parameters.ts'
import { listedMax } from '../../framework/scan.ts'
import { kill } from '../actors/kill.ts'
import { erase, erasedAtOnce } from '../entities/erase.ts'
import { eraseDeletedRecords, eraseRemnants } from '../entities/erase-remnants.ts'
import { pathsOfType } from '../entities/type-paths.ts'
import { keyPrefixes, tenancyFor, tenantTypes } from './tenant-paths.ts'
import type { Tenancy } from '../../../../runtime/cell/tenants/tenancy.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Command } from '../../framework/define.ts'

export interface ErasedTenant {
  readonly tenant: string
  /** The entities and runs that this call has erased. */
  readonly entities: number
  /** False if a node that is away still has copies, which it erases when it returns. */
  readonly isComplete: boolean
}

export const tenantErase: Command<{ readonly tenant: string }, ErasedTenant> = defineCommand({
  name: 'tenant erase',
  summary: "Erase a tenant's entities, runs and API tokens, and refuse its id from then on.",
  details:
    'Each entity is erased as by "erase". This cannot be undone or cancelled: after a crash or a failure, the service continues it every 30 s.',
  risk: 'high',
  role: 'admin',
  parameters: { tenant: text("the tenant's id") },
  examples: ['tenant erase acme'],
  view: {
    print: ({ tenant, isComplete }, style) =>
      style.safe(
        `Erased the tenant ${tenant}. The erasure is ${isComplete ? 'complete' : 'not complete: a node that is away erases its copies when it returns'}.`,
        1_000,
      ),
    isNo: ({ isComplete }) => !isComplete,
  },
  run({ tenant }, { node }) {
    const tenancy = tenancyFor(node, tenant, 'erase a tenant')
    const own = running.get(node) ?? new Map<string, Promise<ErasedTenant>>()
    const erasure =
      own.get(tenant) ??
      inAllTenants(node.runtime.host, () => new TenantErasure(node, tenancy, tenant).run()).finally(() =>
        own.delete(tenant),
      )
    running.set(node, own.set(tenant, erasure))
    return erasure
  },
})

/** By tenant, so that the tombstone's timer joins an erasure that its node is still running. */
const running = new WeakMap<CommandNode, Map<string, Promise<ErasedTenant>>>()

class TenantErasure {
  readonly #node: CommandNode
  readonly #tenancy: Tenancy
  readonly #tenant: string
  readonly #tried = new Set<string>()
  #entities = 0
  #isComplete = true

  constructor(node: CommandNode, tenancy: Tenancy, tenant: string) {
    this.#node = node
    this.#tenancy = tenancy
    this.#tenant = tenant
  }

  async run(): Promise<ErasedTenant> {
    const tenant = this.#tenant
    const { tenants } = this.#node.apps
    const isKnown = (await tenants?.exists(tenant)) === true || (await tenants?.isErased(tenant)) === true
    // A mistyped id must not report success.
    if (!isKnown && (await this.#storedPaths()).length === 0) throw this.#tenancy.unknown(tenant)
    await this.#ask(entityPath(tombstone, tenant), 'begin')
    this.#tenancy.erased.add(tenant)
    // A listing can miss an actor that moves meanwhile, and a killed actor's last write can still be on its way.
    for (let isFirst = true, found = 0; isFirst || found > 0; isFirst = false) {
      await this.#killRunning()
      found = (await this.#eraseAll(await this.#storedPaths(), { isListed: true })) + Number(isFirst)
    }
    await this.#leaveQueues()
    const { entity } = this.#tenancy.table
    const others = tenantTypes(this.#node, this.#tenancy).filter((type) => type !== entity)
    for (const types of [others, [entity]])
      await this.#eraseAll(
        types.map((name) => entityPath({ name }, tenant)),
        { isListed: false },
      )
    // The tenant may have no entity of its own.
    await eraseRemnants(this.#node, entityPath({ name: entity }, tenant))
    await this.#ask(entityPath(tombstone, tenant), 'finish')
    return { tenant, entities: this.#entities, isComplete: this.#isComplete }
  }

  #ask(path: string, message: string, payload?: string): Promise<unknown> {
    return refAt(this.#node.runtime.host, path).ask(message, payload, { retry: true })
  }

  async #leaveQueues(): Promise<void> {
    const definitions = Array.from(this.#node.entityManager.register.kinds(), ({ definition }) => definition)
    const queues = definitions.filter((one) => queueLimits.has(one)).map((one) => entityPath(one, queueKey))
    for (const queue of queues) {
      await this.#ask(queue, 'dropTenant', this.#tenant)
      await this.#ask(queue, 'dropHistory', this.#tenant)
    }
    if (queues.length > 0 && !(await eraseDeletedRecords(this.#node))) this.#isComplete = false
  }

  async #killRunning(): Promise<void> {
    const roots = new Set<string>()
    for (const search of [entityPath({ name: '' }, this.#tenant), ...keyPrefixes(this.#tenant).slice(-1)])
      for (let offset = 0, total = 1; offset < total; offset += listedMax) {
        const page = await listActors(this.#node, { search, offset, limit: listedMax })
        if (page.incomplete.length > 0)
          throw new Fault(
            'erase-incomplete',
            `Cannot stop the tenant's actors: ${page.incomplete.join(', ')} does not answer`,
            {
              hint: 'The service continues the erasure by itself.',
            },
          )
        for (const { root } of page.actors) if (this.#isOwn(root)) roots.add(root)
        total = page.total
      }
    await inBatches([...roots], (actor) => this.#run(kill, { actor, forGood: true }))
  }

  /** Without those whose key is the tenant's id alone. */
  async #storedPaths(): Promise<string[]> {
    const paths: string[][] = []
    for (const type of tenantTypes(this.#node, this.#tenancy))
      for (const prefix of keyPrefixes(this.#tenant)) paths.push(await pathsOfType(this.#node, type, prefix))
    return paths.flat().filter((path) => this.#isOwn(path))
  }

  /** @returns how many of them it had not tried before */
  async #eraseAll(paths: readonly string[], { isListed }: { readonly isListed: boolean }): Promise<number> {
    const fresh = paths.filter((path) => !this.#tried.has(path))
    for (const path of fresh) this.#tried.add(path)
    await inBatches(fresh, async (actor) => {
      const isCounted = isListed || (await this.#isStored(actor))
      const erased = await this.#run(erase, { actor })
      if (erased === undefined) return
      if (isCounted) this.#entities++
      this.#isComplete &&= erased.isComplete
    })
    return fresh.length
  }

  /** An entity whose records cannot be read has some. */
  #isStored(path: string): Promise<boolean> {
    return readStored(this.#node, path).then(
      (stored) => stored !== undefined,
      () => true,
    )
  }

  /** Undefined if the actor is already gone. */
  async #run<I, D>(command: Command<I, D>, given: Record<string, unknown>): Promise<D | undefined> {
    try {
      return await execute(this.#node, command, inputOf(command, given) as I, {
        signal: new AbortController().signal,
      })
    } catch (error) {
      if (Fault.is(error) && error.code === 'actor-unknown') return undefined
      throw error
    }
  }

  #isOwn(path: string): boolean {
    return this.#tenancy.tenantAt(path) === this.#tenant
  }
}

async function inBatches(paths: readonly string[], run: (path: string) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < paths.length; from += erasedAtOnce)
    for (const outcome of await Promise.allSettled(paths.slice(from, from + erasedAtOnce).map(run)))
      if (outcome.status === 'rejected') throw outcome.reason
}
