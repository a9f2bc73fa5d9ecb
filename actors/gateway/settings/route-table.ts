// A node's current routes: its configuration with the cluster's settings applied.
import { Fault, Mutex } from 'troupe'
import { vault } from 'troupe/identity'
import { buildRoutes } from '../providers/routing.ts'
import { noSettings, settingsStorePath, withSettings } from './settings-store.ts'
import type { AppContext, RefOf } from 'troupe'
import type { GatewayConfig } from '../config.ts'
import type { Route } from '../providers/routing.ts'
import type { Settings, settingsStore } from './settings-store.ts'

type Host = Pick<AppContext<GatewayConfig>, 'config' | 'node' | 'ref' | 'log' | 'signal' | 'clock'>

const secretCacheMs = 10_000

export class RouteTable {
  routes: ReadonlyMap<string, Route>
  /** Until the first refresh, the routes may be ones that an operator has replaced. */
  isLoaded = false
  /** Why this node cannot apply the latest settings. It keeps its previous routes meanwhile. */
  error: string | undefined
  readonly #host: Host
  readonly #store: RefOf<typeof settingsStore>
  readonly #mutex = new Mutex()
  readonly #secrets = new Map<string, { value: string; expiresMs: number }>()
  #settings = noSettings()
  #refreshing: Promise<void> | undefined

  constructor(host: Host) {
    this.#host = host
    this.#store = host.ref<typeof settingsStore>(settingsStorePath)
    this.routes = this.#build(this.#settings)
  }

  /** Concurrent requests share one refresh. */
  load(): Promise<void> {
    return (this.#refreshing ??= this.refresh().finally(() => (this.#refreshing = undefined)))
  }

  refresh(): Promise<void> {
    return this.#mutex.run(async () => {
      const { signal, log } = this.#host
      const newer = await this.#store.ask('newerThan', this.#settings.revision, { retry: { signal } })
      this.isLoaded = true
      if (newer === undefined) return
      this.#settings = newer
      this.#secrets.clear()
      try {
        this.routes = this.#build(newer, this.routes)
        this.error = undefined
      } catch (error) {
        if (!Fault.is(error)) throw error
        this.error = error.message
        log.warn(`This node keeps its previous gateway routes. ${error.message}`)
      }
    })
  }

  /** Stores a change only if this node can apply it. `edit` must be idempotent, because a lost reply repeats it. */
  async change(edit: (settings: Settings) => Partial<Settings>): Promise<void> {
    for (let isStored = false; !isStored;) {
      await this.refresh()
      const next = { ...this.#settings, ...edit(this.#settings), revision: this.#settings.revision + 1 }
      this.#build(next)
      isStored = await this.#store.ask('replace', next, { retry: { signal: this.#host.signal } })
    }
    await this.refresh()
  }

  get enforcesOwners(): boolean {
    return this.#settings.enforcesOwners === true
  }

  get config(): GatewayConfig {
    return withSettings(this.#host.config, this.#settings)
  }

  async #secret(name: string): Promise<string> {
    const { node, clock } = this.#host
    const known = this.#secrets.get(name)
    if (known && clock.now() < known.expiresMs) return known.value
    const value = await vault(node).get(name)
    this.#secrets.set(name, { value, expiresMs: clock.now() + secretCacheMs })
    return value
  }

  #build(settings: Settings, previous?: ReadonlyMap<string, Route>): Map<string, Route> {
    const { config, clock } = this.#host
    return buildRoutes(
      withSettings(config, settings),
      (name) => this.#secret(name),
      clock,
      settings.prices,
      previous,
    )
  }
}
