// The fault `bad-release`: one handler of an entity, or one step, throws a TypeError on every node until it is fixed.
import { stepFailpoints } from '../../../node/features/workflows/steps/step-failpoint.ts'
import { hasCompensation } from '../../../node/features/workflows/steps/step-request.ts'
import { note } from './timeline.ts'
import type { Node } from '../../../node/node.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { InjectedFault } from '../injected-fault.ts'
import type { Arena } from '../workloads/story.ts'

const bugText = 'the bug of a simulated bad release'
const restartMs = 200

export function isFromBadRelease(fault: { readonly message: string } | undefined): boolean {
  return fault?.message.includes(bugText) === true
}

/** Whether an entity's work waits for the fix of the app's own bug, which no simulation brings. */
export function isStuckForGood(node: Node, path: string): boolean {
  return node.entityManager.stuck.itemsOf(path).some(({ fault }) => !isFromBadRelease(fault))
}

export class BadReleases {
  readonly #arena: Arena
  /** What has run since each release began, up to the function that it breaks. Code that does not run is never picked. */
  readonly #calls = new Map<InjectedFault, string[]>()
  readonly #outdated = new Set<ClusterNode>()

  constructor(arena: Arena) {
    this.#arena = arena
  }

  install(member: ClusterNode): void {
    const { runtime } = member.node
    runtime.intercept(({ self, name }, next) => {
      const definition = runtime.cellAt(self.path)?.definition
      // Only an entity undoes a failed message, and access rules depend on the handlers that read.
      const mayBreak = definition?.isAtomic === true && !definition.readOnly.has(name)
      if (mayBreak && this.#isBroken(`the handler "${name}" of ${definition.name}`))
        throw new TypeError(bugText)
      return next()
    })
    stepFailpoints.set(runtime.host, (path, request) => {
      const { kind, name, target } = request
      // A run that is cancelled after a step with a compensation has thrown needs an operator, not only a fix.
      if (target !== undefined || hasCompensation(request)) return
      if (!this.#isBroken(`the ${kind} "${name}" of ${path.split('/')[0]}`)) return
      void this.#deployFix(member)
      throw new TypeError(bugText)
    })
  }

  #isBroken(code: string): boolean {
    const release = this.#arena.faults.underWay.find(({ kind }) => kind === 'bad-release')
    if (release === undefined) return false
    const calls = this.#calls.get(release) ?? []
    this.#calls.set(release, calls)
    if (calls.length <= release.whom) calls.push(code)
    if (calls[release.whom] !== code) return false
    note(this.#arena, `${code} throws in the bad release`)
    return true
  }

  /** A paused step runs again only on newly loaded code, so the process in which it threw is replaced. */
  async #deployFix(member: ClusterNode): Promise<void> {
    if (this.#outdated.has(member)) return
    this.#outdated.add(member)
    const arena = this.#arena
    const whom = arena.plan.nodes.indexOf(member.name)
    while (arena.cluster.running.includes(member)) {
      if (!arena.troubles.includes('bad-release'))
        arena.faults.begin([{ kind: 'kill', atMs: 0, forMs: restartMs, whom, other: 0, flavour: 'reset' }])
      await arena.sleep(restartMs)
    }
  }
}
