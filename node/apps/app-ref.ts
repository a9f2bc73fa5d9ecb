// Implements `app.ref`. An ask to a path that no app declares and no actor has is not worth a retry.
import { Fault } from '../../runtime/faults/fault.ts'
import { LocalRef, refAt } from '../../runtime/messaging/ref.ts'
import { retryOn } from '../../runtime/messaging/retry.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import { loadedApps } from './app.ts'
import type { AskOptions } from '../../runtime/definitions/actor.ts'
import type { AppNode } from './app-node.ts'

export function appRef(node: AppNode, path: string): LocalRef {
  return isKnown(node, path) ? refAt(node.runtime.host, path) : new UndeclaredRef(node, path)
}

/** The actor may be spawned later, so each failure checks the path again. */
class UndeclaredRef extends LocalRef {
  readonly #node: AppNode

  constructor(node: AppNode, path: string) {
    super(node.runtime.host, undefined, path)
    this.#node = node
  }

  override ask(name: string, payload?: unknown, options?: AskOptions): Promise<never> {
    const { retry, ...once } = options ?? {}
    const attempt = (): Promise<never> =>
      super.ask(name, payload, once).catch((error: unknown) => {
        const isMistake = Fault.is(error) && error.code === 'actor-unknown' && !isKnown(this.#node, this.path)
        throw isMistake ? this.#undeclared(name) : error
      })
    return retry ? retryOn(this.host.clock, attempt, retry === true ? {} : retry) : attempt()
  }

  #undeclared(message: string): Fault {
    const near = suggestName(this.path, declaredPaths(this.#node))
    const problem = 'no app declares this actor, and it has not been spawned'
    return new Fault('actor-unknown', `Cannot deliver "${message}" to "${this.path}": ${problem}`, {
      hint: near === undefined ? 'Declare it in the app, or spawn it first.' : `Did you mean "${near}"?`,
      details: { isTransient: false },
    })
  }
}

/** Whether an actor at the path may only be starting, restarting or failing over. */
function isKnown(node: AppNode, path: string): boolean {
  if (node.entityManager.register.find(path) !== undefined) return true
  const ancestry = path.split('/').map((_, index, segments) => segments.slice(0, index + 1).join('/'))
  return (
    ancestry.some((one) => node.find(one) !== undefined) ||
    declaredPaths(node).some((declared) => ancestry.includes(declared))
  )
}

function declaredPaths({ definitions }: AppNode): string[] {
  const tables = loadedApps(definitions).flatMap(({ singletons, perNode }) => [singletons, perNode])
  return tables.flatMap((roots) => Array.from(roots.keys()))
}
