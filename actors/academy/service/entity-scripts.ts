// Runs the scripts of NPCs and locations: one event at a time for each, outside the main thread.
import { Mutex } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { isWarning } from '../avatar/arguments.ts'
import { grader, graderOptions, graderPath } from '../course/grader.ts'
import { clean, fail } from '../text.ts'
import { actAs, stockOf } from '../world/characters.ts'
import { placeView } from '../world/views.ts'
import type { AvatarEvent } from '../avatar/protocol.ts'
import type { Entity } from '../world/records.ts'
import type { DriverContext } from './avatar-driver.ts'

/** Events that can wait for the script of one NPC or location. */
const entityEventsMax = 256

export class EntityScripts {
  /** The last error or warning of each entity's current script. */
  readonly #errors = new Map<string, { script: string | undefined; text: string }>()
  readonly #queues = new Map<string, { readonly mutex: Mutex; length: number }>()
  readonly #context: DriverContext

  constructor(context: DriverContext) {
    this.#context = context
  }

  errorOf({ id, spec }: Entity): string | undefined {
    const error = this.#errors.get(id)
    return error?.script === spec.script ? error?.text : undefined
  }

  /** @param avatar caused the event, and is told if the script fails */
  deliver({ id, spec }: Entity, avatar: string, event: AvatarEvent): void {
    const { world, signal } = this.#context
    const queue = this.#queues.get(id) ?? { mutex: new Mutex(), length: 0 }
    if (queue.length >= entityEventsMax)
      return world.runtime.print(avatar, `${spec.name} is too busy to answer.`)
    this.#queues.set(id, queue)
    queue.length++
    const user = world.avatars.get(avatar)?.owner ?? ''
    void queue.mutex.run(async () => {
      try {
        if (!signal.aborted) await this.#run(id, avatar, user, event)
      } catch (error) {
        const text = clean(messageOf(error)).replace('avatar.js', 'script')
        this.#errors.set(id, { script: spec.script, text })
        world.runtime.print(avatar, `${spec.name} cannot answer: ${text}`)
      } finally {
        if (--queue.length === 0) this.#queues.delete(id)
      }
    })
  }

  async #run(id: string, avatar: string, user: string, event: AvatarEvent): Promise<void> {
    const { node, world, metering } = this.#context
    const entity = world.entities.get(id)
    if (entity?.spec.script === undefined || world.runtime.isBanned(entity.owner)) return
    const { owner, spec } = entity
    if (owner !== '' && metering.isOverQuota(owner))
      fail('quota-full', `the CPU quota of ${owner} is used up`, 'Wait a minute.')
    const before = world.entityMemory.get(id)?.memory ?? '{}'
    const view = {
      ...placeView(world, entity.location ?? id, id, user),
      me: spec.name,
      node: node.name,
      credits: 0,
      rent: 0,
      nodes: [],
    }
    const environment = {
      nowMs: world.clock.wall(),
      view,
      inventory: stockOf(world, entity, user),
      capabilities: ['chat', 'items'] as const,
    }
    const request = { source: entity.spec.script, event, memory: before, environment }
    const { memory, actions, timers, logs, error, cpuMs } = await node
      .lookup(grader, graderPath)
      .ask('runEntity', request, graderOptions)
    if (world.users.get(owner) !== undefined)
      metering.record(owner, node.name, { events: 1, cpuMs, networkBytes: 0 })
    const warning = logs.find(isWarning)
    if (warning !== undefined) this.#errors.set(id, { script: spec.script, text: warning })
    const answers = actions.filter(([name]) => name === 'accept' || name === 'decline').length
    const problem =
      error ??
      (timers.length > 0 ? 'only avatars have timers' : answers > 1 ? 'an offer takes one answer' : undefined)
    if (problem !== undefined) fail('code-failed', problem, 'Fix the script.')
    await world.transactAfter(event, () => {
      if (world.entities.get(id) === undefined) return
      if (memory !== before) world.entityMemory.put({ id, memory })
      for (const action of actions) actAs(world, entity, action, event, user)
      if (event.handler === 'onOffer' && answers === 0)
        world.notify(avatar, `${spec.name} declines your offer.`)
    })
  }
}
