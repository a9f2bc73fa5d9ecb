// Starts an app's singletons and per-node actors, and keeps them running.
import { Fault } from '../../runtime/faults/fault.ts'
import { versionIn } from '../../runtime/cluster/placement/hosting.ts'
import { isVisitor } from '../../runtime/cluster/state/member.ts'
import { hasTrait } from '../../runtime/faults/declaration.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { readClusterPlace } from '../cluster/roots/cluster-place.ts'
import type { RespawnOptions } from '../../runtime/definitions/supervision.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { AppNode } from './app-node.ts'
import type { RootOptions } from '../node-options.ts'
import type { AppContext } from './app-context.ts'
import type { App, RootDeclaration } from './app.ts'

/** How long an app's start retries a root that the cluster cannot place yet. */
const rootStartMsMax = 60_000
const retryDelayMs = 250
const checkIntervalMs = 5_000

type Root = RootDeclaration & RootOptions & { readonly name: string; readonly keepsRecords?: boolean }

/** @throws {Fault} those of `node.spawn` */
export async function startRoots(app: App, context: AppContext): Promise<void> {
  const roots = rootsOf(app, context.node)
  for (const root of roots) await spawnWithRetry(root, context)
  if (context.node.cluster === undefined) for (const root of roots) void respawnAfterFailures(root, context)
  else if (roots.length > 0) void keepRunning(app, context)
}

/** A node that is removed and rejoins has lost its per-node actors. */
export async function respawnMissing(app: App, context: AppContext): Promise<void> {
  for (const root of rootsOf(app, context.node)) await restore(root, context)
}

/** Spawns a missing root, or moves a displaced one back. Logs a failure, which the next check retries. */
async function restore(root: Root, { node, log, signal }: AppContext): Promise<void> {
  if (signal.aborted) return
  try {
    if (isDisplaced(root, node)) await node.cluster?.moves.move(root.name, { node: node.name })
    else if (node.find(root.name) === undefined) await spawn(node, root)
  } catch (error) {
    const { code, message } = Fault.wrap(error, 'start-failed', `Cannot start "${root.name}"`)
    if (code !== 'node-draining' && !signal.aborted) log.warn(message, { code })
  }
}

/** Whether a per-node actor is on another node, although its declaration does not place it there. */
function isDisplaced({ name, isSingleton, place }: Root, node: AppNode): boolean {
  const home = isSingleton === true ? undefined : node.cluster?.facts.home(name)
  return home !== undefined && home.node !== node.name && readClusterPlace(place) === undefined
}

function rootsOf(app: App, node: AppNode): Root[] {
  const roots: Root[] = []
  for (const [name, root] of app.singletons)
    if (!isLeftToOthers(root, node)) roots.push({ ...root, name, isSingleton: true })
  for (const [key, root] of app.perNode) {
    const keepsRecords = root.onNodeLoss === undefined
    roots.push({ onNodeLoss: 'stop', ...root, name: `${key}/${node.name}`, keepsRecords })
  }
  return roots
}

/** A visitor never starts a singleton that a permanent member can run. */
function isLeftToOthers({ definition }: RootDeclaration, { cluster }: AppNode): boolean {
  if (cluster?.visit === undefined) return false
  return [...cluster.facts.members()].some(
    (one) => !isVisitor(one) && versionIn(one.hosts, definition.name) > 0,
  )
}

async function spawn(node: AppNode, root: Root): Promise<void> {
  const { definition, args = [], keepsRecords, tenant: _, ...options } = root
  const start: RespawnOptions = { hasRun: 'declared' }
  try {
    await node.spawnRoot({ definition, options: { ...options, ...start }, args, keepsRecords })
  } catch (error) {
    // The cluster restarts a root that waited for this node.
    if (!Fault.is(error) || error.code !== 'name-taken' || options.onNodeLoss !== 'wait') throw error
  }
}

async function spawnWithRetry(root: Root, context: AppContext): Promise<void> {
  const { node } = context
  const { clock } = node.runtime.host
  const deadlineMs = clock.now() + rootStartMsMax
  let hasWarned = false
  for (;;) {
    try {
      return await (isDisplaced(root, node) ? restore(root, context) : spawn(node, root))
    } catch (error) {
      const isPermanent = !Fault.is(error) || hasTrait(error, 'unstartable')
      if (isPermanent || node.cluster === undefined || clock.now() > deadlineMs) throw error
      if (error.code === 'records-unavailable' && !hasWarned) {
        hasWarned = true
        context.log.warn(`The app cannot start yet. ${error.message}. ${error.hint}`, { code: error.code })
      }
      if (!(await sleep(context, retryDelayMs))) throw error
    }
  }
}

async function keepRunning(app: App, context: AppContext): Promise<void> {
  while (await sleep(context, checkIntervalMs)) await respawnMissing(app, context)
}

/** Watches instead of polling, so that an idle standalone node has no timer. */
async function respawnAfterFailures(root: Root, context: AppContext): Promise<void> {
  const { host } = context.node.runtime
  while (!context.signal.aborted) {
    const { cause } = await new Promise<Exit>((resolve) => void refAt(host, root.name).watch(resolve))
    if (cause === 'stopped' || cause === 'killed') return
    if (await sleep(context, checkIntervalMs)) await restore(root, context)
  }
}

/** Resolves to false as soon as the app stops. */
function sleep({ node, signal, clock: appClock }: AppContext, ms: number): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false)
  const { clock } = node.runtime.host
  return new Promise((resolve) => {
    const finish = (): void => {
      alarm.cancel()
      signal.removeEventListener('abort', finish)
      resolve(!signal.aborted)
    }
    const alarm =
      node.cluster === undefined ? appClock.after(ms, finish) : clock.alarm(clock.now() + ms, finish)
    signal.addEventListener('abort', finish)
  })
}
