// Keeps the world's users in step with the identity app: enrolment, bans and removals.
import { identity } from 'troupe/identity'
import { fail } from '../text.ts'
import { removeUser } from '../world/removal.ts'
import { enrol } from '../world/users.ts'
import type { AppContext } from 'troupe'
import type { Users } from 'troupe/identity'
import type { Config } from '../config.ts'
import type { World } from '../world/world.ts'
import type { Metering } from './metering.ts'

export class UserSync {
  readonly #app: AppContext<Config>
  readonly #identity: Users
  readonly #world: World
  readonly #metering: Metering
  #banned: ReadonlySet<string> = new Set()

  constructor(app: AppContext<Config>, world: World, metering: Metering) {
    this.#app = app
    this.#identity = identity(app.node)
    this.#world = world
    this.#metering = metering
  }

  isBanned(name: string): boolean {
    return this.#banned.has(name)
  }

  /** Applies all bans and removals so far, including those from while no coordinator ran. */
  async refresh(): Promise<void> {
    const users = await this.#identity.users({ isBanned: true })
    this.#banned = new Set(users.flatMap(({ id, subjects }) => subjects ?? id))
    const outdated = this.#world.users.all().filter(({ id }) => !this.#isCurrent(id))
    await Promise.all(outdated.map(({ id }) => this.#world.database.transact(() => this.#update(id))))
  }

  /**
   * Gives a user an account if there is none. Returns a check that throws once that user has been removed.
   * @param authenticated the generation of the name when the request was authenticated
   */
  async enrol(name: string, authenticated?: number): Promise<() => void> {
    const world = this.#world
    const known = () => this.#identity.nameStatus(name)
    // The node that authenticated the request may have newer identity data.
    if ((authenticated ?? 0) > known().generation) await this.refresh()
    const generation = authenticated ?? known().generation
    const check = () => {
      const now = known()
      if (now.isRemoved || now.generation !== generation)
        fail('user-unknown', `The user ${name} has been removed`, 'Use a name from "user list".')
    }
    check()
    if (!this.#isCurrent(name)) await world.database.transact(() => this.#update(name))
    if (world.users.get(name) === undefined)
      await world.database.transact(() => {
        check()
        enrol(world, name, this.#app.config.credits, generation)
      })
    return check
  }

  #isCurrent(name: string): boolean {
    const row = this.#world.users.get(name)
    return row === undefined || (row.generation ?? 0) === this.#identity.nameStatus(name).generation
  }

  #update(name: string): void {
    const world = this.#world
    const { generation } = this.#identity.nameStatus(name)
    // A generation falls only if the identity data was discarded, which must not delete anyone's work.
    if (generation < (world.users.get(name)?.generation ?? 0)) return world.users.update(name, { generation })
    const archive = removeUser(world, name)
    this.#metering.rename(name, archive)
    world.database.afterCommit(() =>
      this.#app.log.info(`Removed the academy user ${name}. What they built now belongs to ${archive}.`),
    )
  }
}
