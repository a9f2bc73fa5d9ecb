// Starts an app's singletons and per-node actors, and keeps them running in a cluster.
import { Fault } from '../../runtime/fault.ts'
import type { AppNode } from './app-node.ts'
import type { RootOptions } from '../node-options.ts'
import type { AppContext } from './app-context.ts'
import type { App, RootDeclaration } from './app.ts'

/** How long an app's start retries a root that the cluster cannot place yet. */
const rootStartMsMax = 60_000
const retryDelayMs = 250
const checkIntervalMs = 5_000

type Root = RootDeclaration & RootOptions & { readonly name: string }

/** @throws {Fault} those of `node.spawn` */
export async function startRoots(app: App, context: AppContext): Promise<void> {
  const roots = rootsOf(app, context.node)
  for (const root of roots) await spawnWithRetry(root, context)
  if (context.node.cluster !== undefined && roots.length > 0) void keepRunning(app, context)
}

/** A node that is removed and rejoins has lost its per-node actors. */
export async function respawnMissing(app: App, { node, log, signal }: AppContext): Promise<void> {
  for (const root of rootsOf(app, node)) {
    if (signal.aborted || node.find(root.name) !== undefined) continue
    await spawn(node, root).catch((error: unknown) => {
      const { code, message } = Fault.wrap(error, 'start-failed', `Cannot start "${root.name}"`)
      if (code !== 'node-draining' && !signal.aborted) log.warn(message, { code })
    })
  }
}

function rootsOf(app: App, node: AppNode): Root[] {
  const roots: Root[] = []
  for (const [name, root] of app.singletons) roots.push({ ...root, name, isSingleton: true })
  for (const [key, root] of app.perNode)
    roots.push({ onNodeLoss: 'stop', ...root, name: `${key}/${node.name}` })
  return roots
}

async function spawn(node: AppNode, { definition, args = [], ...options }: Root): Promise<void> {
  try {
    await node.spawnRoot({ definition, options, args })
  } catch (error) {
    // The cluster restarts a root that waited for this node.
    if (!Fault.is(error) || error.code !== 'name-taken' || options.onNodeLoss !== 'wait') throw error
  }
}

async function spawnWithRetry(root: Root, context: AppContext): Promise<void> {
  const { node } = context
  const { clock } = node.runtime.host
  const deadlineMs = clock.now() + rootStartMsMax
  for (;;) {
    try {
      return await spawn(node, root)
    } catch (error) {
      const isPermanent = !Fault.is(error) || /^start-failed$|-(invalid|missing)$/.test(error.code)
      if (isPermanent || node.cluster === undefined || clock.now() > deadlineMs) throw error
      if (!(await sleep(context, retryDelayMs))) throw error
    }
  }
}

async function keepRunning(app: App, context: AppContext): Promise<void> {
  while (await sleep(context, checkIntervalMs)) await respawnMissing(app, context)
}

/** Resolves to false as soon as the app stops. */
function sleep({ node, signal }: AppContext, ms: number): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false)
  const { clock } = node.runtime.host
  return new Promise((resolve) => {
    const finish = (): void => {
      alarm.cancel()
      signal.removeEventListener('abort', finish)
      resolve(!signal.aborted)
    }
    const alarm = clock.alarm(clock.now() + ms, finish)
    signal.addEventListener('abort', finish)
  })
}
