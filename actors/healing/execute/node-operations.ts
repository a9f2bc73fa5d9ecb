// The steps that node actions share. Each can be repeated after a failover.
import { isUnder } from '../finding.ts'
import { workersPath } from '../loop-worker.ts'
import { waitFor } from '../wait-for.ts'
import { actionFailed } from './action.ts'
import type { ManagedNode, RestartRequest } from '../providers/provider.ts'
import type { Loop } from './action.ts'

/** How long a node that was added or restarted by an action may take to join and report. */
const nodeJoinMsMax = 180_000
const departureWaitMs = 5_000

export async function managedNode(loop: Loop, name: string): Promise<ManagedNode> {
  const node = (await (await loop.findProvider()).list()).find((one) => one.name === name)
  if (node === undefined) throw actionFailed(`The provider does not manage the node ${name}`)
  return node
}

/** Whether the node runs, or will run without a further call. */
export function isLive({ isRunning, isStarting = false }: ManagedNode): boolean {
  return isRunning || isStarting
}

/** Changes whenever the node's process is replaced. */
export function memberNumber({ app }: Loop, name: string): number | undefined {
  return app.cluster.member(name)?.number
}

/** The roots of a node, without those that every node has. */
export function movableRoots({ app }: Loop, name: string): string[] {
  const perNode = app.node.apps.specs.flatMap((spec) => Object.keys(spec.perNode ?? {}))
  const staying = [...perNode, workersPath]
  return app.cluster.rootsOf(name).filter((root) => !staying.some((key) => isUnder(root, key)))
}

/** Roots that cannot move stay, and follow their loss policy if the node stops. */
export async function drainNode(
  loop: Loop,
  name: string,
  { untilRestart = false }: { readonly untilRestart?: boolean } = {},
): Promise<void> {
  if (loop.statusOf(name) === undefined) return
  if (!loop.trustedNodes.some((other) => other !== name && loop.statusOf(other) === 'up'))
    throw actionFailed(`No other node can take the actors of ${name}`)
  await setDraining(loop, name, untilRestart ? { untilRestart } : {})
}

export async function undrainNode(loop: Loop, name: string): Promise<void> {
  if (loop.statusOf(name) === 'draining') await setDraining(loop, name, { undo: true })
}

/** An action that stopped its own node resumes while that node is leaving, so the member may vanish meanwhile. */
async function setDraining(
  loop: Loop,
  name: string,
  options: { readonly undo?: boolean; readonly untilRestart?: boolean },
): Promise<void> {
  const member = memberNumber(loop, name)
  try {
    await loop.app.node.admin.drain(name, { undo: false, ...options })
  } catch (error) {
    const hasLeft = async (): Promise<boolean> => memberNumber(loop, name) !== member
    if (!(await waitFor(loop.app.clock, hasLeft, departureWaitMs, loop.app.signal))) throw error
  }
}

/** Waits until a member other than `replaced` has the name and is ready, and its monitor reports. */
export async function awaitNode(
  loop: Loop,
  name: string,
  signal: AbortSignal,
  replaced?: number,
): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    if (loop.statusOf(name) !== 'up' || memberNumber(loop, name) === replaced) return false
    // The loop may be failing over.
    const analysis = await loop.analysis().catch(() => undefined)
    if (analysis?.targets.includes(name) !== true) return false
    const managed = await managedNode(loop, name).catch(() => undefined)
    return managed !== undefined && managed.isReady !== false
  }
  if (!(await waitFor(loop.app.clock, isReady, nodeJoinMsMax, signal)))
    throw actionFailed(`${name} did not join and become ready within ${nodeJoinMsMax / 1_000} s`)
}

export async function replaceNode(
  loop: Loop,
  name: string,
  signal: AbortSignal,
  request: RestartRequest,
): Promise<void> {
  const replaced = memberNumber(loop, name)
  await drainNode(loop, name, { untilRestart: true })
  await (await loop.findProvider()).restart(name, request, signal)
  await awaitNode(loop, name, signal, replaced)
}
