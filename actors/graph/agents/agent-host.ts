// Starts an agent's actor on demand and tells it when there is work.
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { BackgroundTask } from '../background-task.ts'
import { randomId } from '../keys/crypto.ts'
import { agentActor, runners } from './agent-actor.ts'
import type { Node, RefOf } from 'troupe'
import type { AgentRunner } from './agent-runner.ts'

const timeoutMs = 3_600_000
type AgentRef = RefOf<typeof agentActor>

export class AgentHost {
  readonly runner: AgentRunner
  readonly #node: Node
  readonly #key = randomId()
  readonly #task: BackgroundTask
  #actor: Promise<AgentRef> | undefined

  constructor(node: Node, runner: AgentRunner, warn: (message: string) => void) {
    this.#node = node
    this.runner = runner
    runners.set(this.#key, runner)
    this.#task = new BackgroundTask(
      () => this.#work(),
      (error) => warn(messageOf(error)),
    )
  }

  wake(): void {
    if (this.runner.hasWork) this.#task.request()
  }

  run(id: string | undefined): Promise<void> {
    return this.#withActor((actor) => actor.ask('run', { id }, { timeoutMs }))
  }

  async stop(): Promise<void> {
    this.runner.save()
    this.runner.stop()
    await Promise.all([this.#task.stop(), this.#stopActor()])
    runners.delete(this.#key)
  }

  async #work(): Promise<void> {
    while (this.runner.hasWork) await this.#withActor((actor) => actor.ask('work', undefined, { timeoutMs }))
  }

  async #withActor(ask: (actor: AgentRef) => Promise<void>): Promise<void> {
    const name = `graph/agents/${this.runner.record.name}-${randomId().slice(0, 6)}`
    this.#actor ??= this.#node.spawn(
      agentActor,
      { name, place: 'main', onNodeLoss: 'stop', restart: 'transient' },
      this.#key,
    )
    try {
      await ask(await this.#actor)
    } catch (error) {
      // The supervisor handles a failed handler. After anything else the actor is gone or has moved, and is replaced.
      if (!Fault.is(error) || error.code !== 'handler-failed') await this.#stopActor()
      throw error
    }
  }

  async #stopActor(): Promise<void> {
    const starting = this.#actor
    this.#actor = undefined
    const actor = await starting?.catch(() => undefined)
    actor?.stop()
  }
}
