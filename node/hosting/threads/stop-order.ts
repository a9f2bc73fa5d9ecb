// Stops a node's roots in reverse start order across its threads.
//
// A call for each root would be slow, so the threads first report which roots have something to finish. Those stop one
// at a time. The idle roots between them stop together, unless a second report shows that one has received a message.
import { STOPPED } from '../../../runtime/protocol/exit.ts'
import { concurrentStopsMax } from '../../../runtime/lifecycle/halt.ts'
import { afterActorCode } from '../../../runtime/cell/hook.ts'
import { hasNothingToFinish, stopPermanently } from '../../../runtime/lifecycle/termination.ts'
import { shutdownFenceMsMax } from './endpoint.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { RootActivity, ThreadCalls } from '../thread-rpc/thread-protocol.ts'
import type { HomeEntry } from '../directory/home-table.ts'
import type { Endpoint } from './endpoint.ts'

/** Keeps each call far below the size limit of a message. */
const rootsPerCall = 2_000
const lookupRoundTrips = 4

type Call = <V extends keyof ThreadCalls>(
  thread: number,
  method: V,
  input: ThreadCalls[V]['input'],
) => Promise<ThreadCalls[V]['answer']>
type Survey = ReadonlyMap<HomeEntry, RootActivity | undefined>

/** Leaves the entities that are older than every plain root to their threads. @param entries in start order */
export async function stopInOrder(entries: readonly HomeEntry[], call: Call): Promise<void> {
  // A placed child is stopped by its parent.
  const roots = entries.filter(({ order }) => order.options.remoteParent === undefined).toReversed()
  const ordered = roots.slice(0, roots.findLastIndex(({ isEntity }) => !isEntity) + 1)
  while (ordered.length > 0) {
    const part = ordered.splice(0, rootsPerCall)
    await stopSurveyed(part, await survey(part, call), call)
  }
}

/** @param roots newest first */
async function stopSurveyed(roots: readonly HomeEntry[], before: Survey, call: Call): Promise<void> {
  const now = roots.length > 1 ? await survey(roots, call) : before
  const isActive = (root: HomeEntry): boolean =>
    now.get(root) === 'busy' || now.get(root) !== before.get(root)
  if (!roots.some(isActive)) return await stopTogether(roots, call)
  // As within one thread, active entities stop concurrently, and their hooks can still use the idle roots among them.
  const entities: HomeEntry[] = []
  const idle: HomeEntry[] = []
  const stopCollected = async (): Promise<void> => {
    while (entities.length > 0) await stopTogether(entities.splice(0, concurrentStopsMax), call)
    await stopSurveyed(idle.splice(0), now, call)
  }
  for (const root of roots) {
    if (!isActive(root)) idle.push(root)
    else if (root.isEntity) entities.push(root)
    else {
      await stopCollected()
      await stopTogether([root], call)
    }
  }
  await stopCollected()
}

async function survey(roots: readonly HomeEntry[], call: Call): Promise<Survey> {
  const activities = new Map<HomeEntry, RootActivity | undefined>()
  await inThreads(roots, async (thread, own) => {
    const answers = await call(thread, 'root-activity', pathsOf(own))
    for (const [index, root] of own.entries()) activities.set(root, answers[index])
  })
  return activities
}

function stopTogether(roots: readonly HomeEntry[], call: Call): Promise<void> {
  return inThreads(roots, (thread, own) => call(thread, 'stop-roots', pathsOf(own)))
}

/** Ignores a lost thread, whose roots have ended with it. */
async function inThreads(
  roots: readonly HomeEntry[],
  run: (thread: number, own: HomeEntry[]) => Promise<unknown>,
): Promise<void> {
  await Promise.allSettled(
    [...Map.groupBy(roots, ({ thread }) => thread)].map(([thread, own]) => run(thread, own)),
  )
}

function pathsOf(roots: readonly HomeEntry[]): string[] {
  return roots.map(({ top: rootPath }) => rootPath)
}

/** One thread's side of `stopInOrder`. */
export class RootStopper {
  readonly #endpoint: Endpoint
  /** Once a receiver has proved unreachable, waiting for it after each root would only delay the stop. */
  #hasFlushExpired = false

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  activityOf(path: string): RootActivity {
    const root = this.#endpoint.runtime.cellAt(path)
    if (root === undefined) return 0
    return hasNothingToFinish(root) ? root.accepted : 'busy'
  }

  /** Resolves when the roots have ended and their last messages have reached the receivers' mailboxes. */
  async stop(paths: readonly string[]): Promise<null> {
    const { runtime } = this.#endpoint
    const { clock } = runtime.host
    await Promise.all(paths.flatMap((path) => runtime.cellAt(path) ?? []).map(stopRoot))
    if (this.#hasFlushExpired) return null
    const expiresMs = clock.now() + shutdownFenceMsMax
    await this.#endpoint.flushMessages(() => this.#awaitLookups())
    this.#hasFlushExpired = clock.now() >= expiresMs
    return null
  }

  /** The main thread finds a local root at once, so round trips replace pauses that would add up over many roots. */
  async #awaitLookups(): Promise<void> {
    const { thread, router } = this.#endpoint
    for (let trips = 0; trips < lookupRoundTrips && thread > 0 && router.held > 0; trips++)
      await this.#endpoint.call(0, 'ping', null)
  }
}

function stopRoot(root: Cell): Promise<unknown> {
  return new Promise((resolve) => afterActorCode(root.host, () => stopPermanently(root, STOPPED, resolve)))
}
