// Loads modules on all threads before their definitions can be spawned.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { WorkerPool, PoolWorker } from './worker-pool.ts'
import type { Definitions, PreparedModule } from '../../platform/modules/definitions.ts'

export interface ModuleLoaderDeps {
  readonly definitions: Definitions
  readonly workerPool: WorkerPool
  /** Has one thread load a module. */
  load(thread: number, url: string): Promise<unknown>
}

export class ModuleLoader {
  readonly #deps: ModuleLoaderDeps
  /** The modules that all threads have loaded. */
  readonly #hosted: Set<string>

  /** Construct before the workers start: they begin with the modules already loaded here. */
  constructor(deps: ModuleLoaderDeps) {
    this.#deps = deps
    this.#hosted = new Set(deps.definitions.sources())
  }

  /** Whether the threads have loaded it. Its module counts, not its name: a program may have another definition of that name. */
  isHosted(name: string, definition?: ActorDefinition): boolean {
    const { definitions } = this.#deps
    const source = definitions.sourceOf(name)
    if (source === undefined || !this.#hosted.has(source)) return false
    return definition === undefined || definitions.has(definition)
  }

  /**
   * Imports a module on all threads. A partial failure is harmless and can be retried.
   * @throws {Fault} the first fault of `Definitions.load`, naming the thread
   */
  async load(file: string): Promise<string[]> {
    const prepared = await this.#deps.definitions.prepare(file)
    const names = await this.#loadEverywhere(prepared)
    this.#hosted.add(prepared.url)
    return names
  }

  /** Registers the definitions last, so that none can be spawned before every thread has it. */
  async #loadEverywhere(prepared: PreparedModule): Promise<string[]> {
    const { workerPool, load } = this.#deps
    const done = new Set<number>()
    for (;;) {
      const missing = workerPool.members.filter(({ id, isLost }) => !isLost && !done.has(id))
      if (missing.length === 0) return prepared.keep()
      // Loop, because new workers may start meanwhile.
      await Promise.all(missing.map((member) => loadIn(member, () => load(member.id, prepared.url))))
      for (const { id } of missing) done.add(id)
    }
  }
}

async function loadIn({ slot }: PoolWorker, load: () => Promise<unknown>): Promise<void> {
  try {
    await load()
  } catch (error) {
    const fault = Fault.wrap(error, 'file-unloadable', 'Cannot load a file')
    // Its replacement loads the module in the next round.
    if (fault.code === 'thread-lost') return
    const where = slot === 0 ? 'the spare thread' : `thread ${slot}`
    throw Fault.from({ ...fault.toJSON(), message: `${fault.message}, in ${where}` })
  }
}
