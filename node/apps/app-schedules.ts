// Sets an app's schedules at its start, and finds those that an earlier release has set and this one does not.
// A declared one then ends. One that `start` has set keeps firing, because `start` may set it only under a condition.
import { appInvalid } from '../platform/modules/loadable-app.ts'
import { compiled } from '../../runtime/definitions/definition.ts'
import { describeThrown } from '../../runtime/faults/thrown.ts'
import { entityPath } from '../../runtime/contracts/entity-key.ts'
import { formatLevels } from '../../runtime/contracts/format-level.ts'
import { isCron } from '../features/patterns/cron.ts'
import { isOutage } from '../../runtime/protocol/outage.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { withErrand } from '../../runtime/cell/context.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { App } from './app.ts'
import type { AppContext } from './app-context.ts'
import type { AppNode } from './app-node.ts'
import type { CronOrigin } from '../features/patterns/cron.ts'
import type { Errand } from '../../runtime/cell/context.ts'

/** While another node still declares a schedule, or cannot be asked. */
const recheckMs = 30_000

/** Whether an app declares a schedule on another node. This node need not run that app. @throws {Fault} a node cannot be asked */
export async function isDeclaredElsewhere(node: AppNode, app: string, path: string): Promise<boolean> {
  const peers = node.cluster?.trustedPeers
  if (peers === undefined) return false
  const answers = await Promise.allSettled(
    peers.names.map((name) => peers.call<boolean>(name, peerMethodOf(app), path)),
  )
  if (answers.some((one) => one.status === 'fulfilled' && one.value)) return true
  // A node that does not run the app declares nothing.
  for (const one of answers) if (one.status === 'rejected' && isOutage(one.reason)) throw one.reason
  return false
}

function peerMethodOf(app: string): string {
  return `${app}:declares-schedule`
}

export class AppSchedules {
  /** The schedules that `start` has set in an earlier release, and not in this one. */
  leftOver: readonly string[] = []
  readonly #app: App
  readonly #context: AppContext
  readonly #types: readonly ActorDefinition[]
  /** By path. */
  readonly #own = new Map<string, CronOrigin['kind']>()

  constructor(app: App, context: AppContext) {
    this.#app = app
    this.#context = context
    this.#types = app.entities.map(({ definition }) => compiled(definition)).filter(isCron)
  }

  declares(path: string): boolean {
    return this.#own.get(path) === 'declared'
  }

  /** Runs the app's `start`, and notes the schedules that it sets. @throws {Fault} `app-invalid` `cron-invalid` */
  async start(run: () => unknown): Promise<unknown> {
    await this.#declare()
    if (this.#types.length === 0) return await run()
    const errand: Errand = {
      metadata: undefined,
      onAsk: (path, name) => {
        const isOwnType = this.#types.some((type) => path.startsWith(`${type.name}/`))
        if (name === 'schedule' && isOwnType && !this.#own.has(path)) this.#own.set(path, 'start')
      },
    }
    try {
      return await withErrand(errand, run)
    } finally {
      errand.onAsk = undefined
    }
  }

  /** Call after `start`. Continues in the background, since an overdue job or the build of an index may take long. */
  async reconcile(): Promise<void> {
    const { node, clock, signal, log } = this.#context
    if (this.#types.length === 0 || node.isHoldingWork) return
    while (!signal.aborted) {
      try {
        if (node.formatLevel >= formatLevels.managedSchedules && (await this.#reconcileOnce())) return
      } catch (error) {
        log.debug(`Cannot compare the stored schedules yet: ${describeThrown(error).message}`)
      }
      await clock.sleep(recheckMs, signal).catch(() => undefined)
    }
  }

  async #declare(): Promise<void> {
    const { name, spec } = this.#app
    const declared = (spec.schedules ?? []).map(({ definition, key, ...job }) => {
      if (!this.#types.includes(compiled(definition)))
        throw appInvalid(
          name,
          `the schedule "${key}" needs a definition of defineCron that is among its entities`,
        )
      const path = entityPath(definition, key)
      if (this.#own.has(path)) throw appInvalid(name, `the schedule "${path}" is declared twice`)
      this.#own.set(path, 'declared')
      return { path, job }
    })
    this.#context.node.cluster?.trustedPeers.provide(peerMethodOf(name), (path: string) =>
      this.declares(path),
    )
    if (!this.#context.node.isHoldingWork)
      await Promise.all(declared.map(({ path, job }) => this.#ask(path, 'schedule', job)))
  }

  /** @returns whether nothing is left to do */
  async #reconcileOnce(): Promise<boolean> {
    const { log } = this.#context
    for (const [path, kind] of this.#own) await this.#ask(path, 'setOrigin', { kind, app: this.#app.name })
    const leftOver = await this.#othersSetBy('start')
    for (const path of leftOver)
      if (!this.leftOver.includes(path))
        log.warn(
          `The schedule "${path}" still fires, although its app's start no longer sets it. To end it, run "troupe ask ${path} cancel".`,
        )
    this.leftOver = leftOver
    const undeclared = await this.#othersSetBy('declared')
    let isDone = true
    for (const path of undeclared) {
      if (await isDeclaredElsewhere(this.#context.node, this.#app.name, path)) {
        isDone = false
        continue
      }
      await this.#ask(path, 'cancel', undefined)
      log.info(`The schedule "${path}" has ended, because no running release declares it`)
    }
    return isDone
  }

  async #othersSetBy(kind: CronOrigin['kind']): Promise<string[]> {
    const paths: string[] = []
    for (const type of this.#types) {
      const query = { where: { setBy: `${kind} ${this.#app.name}` }, limit: 1_000 }
      const { rows } = await this.#context.node.query(type, query)
      paths.push(...rows.map(({ key }) => entityPath(type, key)))
    }
    return paths.filter((path) => !this.#own.has(path))
  }

  #ask(path: string, name: string, payload: unknown): Promise<unknown> {
    return refAt(this.#context.node.runtime.host, path).ask(name, payload, { retry: true })
  }
}
