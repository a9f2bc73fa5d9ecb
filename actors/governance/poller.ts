// Polls the registry on each node, to enforce the current message policy and run passed commands.
import { execute } from './executor.ts'
import { compileMessagePolicy, registryPath, opens } from './message-policy.ts'
import { registry } from './registry.ts'
import type { AppContext } from 'troupe'
import type { MessagePolicy } from './message-policy.ts'

const pollIntervalMs = 1_000

export class Poller {
  openProposals = 0
  deniedMessages = 0
  readonly #app: AppContext
  readonly #executions = new Map<string, Promise<unknown>>()
  #policyHash = ''
  #areAppsStarted = false

  constructor(app: AppContext) {
    this.#app = app
  }

  /** A node that cannot get the policy denies messages until it can. Later, it keeps the last policy. */
  async start(): Promise<void> {
    const app = this.#app
    await this.#poll().catch((error: unknown) =>
      app.log.warn(`Cannot get the message policy: ${String(error)}`),
    )
    if (this.#policyHash === '') this.#enforce({ default: 'deny', rules: [] })
    // A passed command may belong to an app that starts after this one.
    void Promise.allSettled([app.node.apps.start()]).then(() => (this.#areAppsStarted = true))
    app.upkeep(pollIntervalMs, 'refresh the message policy', () => this.#poll())
  }

  async stop(): Promise<void> {
    await Promise.all(this.#executions.values())
  }

  async #poll(): Promise<void> {
    const { node, signal } = this.#app
    const update = await node
      .lookup(registry, registryPath)
      .ask('poll', this.#policyHash, { retry: { signal } })
    if (update.messagePolicy !== undefined) this.#enforce(update.messagePolicy)
    this.#policyHash = update.policyHash
    this.openProposals = update.open
    if (!node.isHoldingWork) for (const id of update.pending.toReversed()) this.#execute(id)
  }

  #execute(id: string): void {
    const { cluster, signal, log } = this.#app
    if (!cluster.isTrusted || !this.#areAppsStarted || signal.aborted || this.#executions.has(id)) return
    const execution = execute(this.#app, id)
      .catch((error: unknown) => log.warn(`Cannot execute the proposal "${id}": ${String(error)}`))
      .finally(() => this.#executions.delete(id))
    this.#executions.set(id, execution)
  }

  #enforce(policy: MessagePolicy): void {
    const filters = this.#app.cluster.messageFilters
    const decide = compileMessagePolicy(policy)
    filters?.open('governance', (message) => opens(decide(message)))
    if (policy.default === 'allow' && policy.rules.length === 0) return filters?.delete('governance')
    filters?.set('governance', (message) => {
      const isAllowed = decide(message).effect === 'allow'
      if (!isAllowed && message.isProbe !== true) this.deniedMessages += 1
      return isAllowed
    })
  }
}
