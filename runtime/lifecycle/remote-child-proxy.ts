// A local proxy that represents a remote child in the supervision tree and mirrors its exits.
// `supervisors/remote-child.ts` describes how the two restart together.
import { checkPath } from '../contracts/path.ts'
import { compiled, defineActor } from '../definitions/definition.ts'
import { booting, down, halting, recovering, starting } from '../cell/cell-flags.ts'
import { afterActorCode } from '../cell/hook.ts'
import { Fault } from '../faults/fault.ts'
import { invariant } from '../base/invariant.ts'
import { kill } from './termination.ts'
import { localRef, refAt, refOf } from '../messaging/ref.ts'
import { spawnAndWait } from './spawn.ts'
import { childOrderName } from '../contracts/remote-spawner.ts'
import { timeoutMsMax } from '../protocol/ask-timeout.ts'
import { continueStarts, markUnready } from './start-order.ts'
import { checkSpawn } from '../cell/tenants/node-requests.ts'
import { withScope } from '../cell/tenants/scope.ts'
import type { ChildOptions, Directive, DirectiveRule } from '../definitions/supervision.ts'
import type { Cell } from '../cell/cell.ts'
import type { Exit } from '../protocol/exit.ts'
import type { ChildFailure, ChildOrder, OrderResult, RemoteChild } from '../contracts/remote-spawner.ts'
import type { LocalRef } from '../messaging/ref.ts'
import type { Definition, Self, StartOptions } from '../definitions/actor.ts'

interface ProxyState {
  readonly child: RemoteChild
  /** The child has already terminated. */
  isOver: boolean
  /** The child's restarts before the incarnation that this one represents. */
  restarts: number
  /** Part of the child's tree has yet to start. */
  isUnready?: boolean
}

/** How often a proxy asks an unready child, and how long it waits for the reply. */
const readinessCheckMs = 250
const readinessTimeoutMs = 5_000

/** An argument of the proxy, because it has to outlast the proxy's restarts and moves. */
interface RestartProgress {
  /** The child waits for the order to start. */
  isHalted: boolean
}

/** Registered on every thread, so proxies can move with their parent. */
export const remoteChildProxy: Definition<[child: RemoteChild], ProxyState> = defineActor('troupe.envoy', {
  state: (child: RemoteChild): ProxyState => ({ child, isOver: false, restarts: 0 }),
  on: {
    failed(self, { restarts, exit, directive }: ChildFailure) {
      const cell = cellOf(self)
      const progress = progressOf(cell)
      if (restarts < self.state.restarts) return
      progress.isHalted = true
      afterActorCode(cell.host, () => fail(cell, exit, directive))
    },
    checkReadiness,
  },
  async started(self) {
    const cell = cellOf(self)
    const { host, path } = cell
    const { child } = self.state
    if (host.remoteSpawner === undefined) throw notClusteredFault(child.path)
    const progress = progressOf(cell)
    const result = progress.isHalted ? await order(cell, child, 'start') : undefined
    if (result?.startFault !== undefined) throw Fault.from(result.startFault)
    progress.isHalted = false
    const hasRun = (cell.flags & recovering) !== 0
    const options: typeof child.options = hasRun
      ? { ...child.options, hasRun: (cell.flags & booting) === 0 || 'declared' }
      : child.options
    if (result === undefined) await host.remoteSpawner.start({ ...child, options }, path)
    else self.state.restarts = result.restarts
    self.watch(refAt(host, child.path))
    if (hasRun && result?.isUnready !== false) await checkReadiness(self)
  },
  down(self, _ref, exit) {
    self.state.isOver = true
    const cell = cellOf(self)
    // Termination is deferred until this hook returns.
    if (exit.cause === 'stopped') self.stop()
    else if (exit.cause === 'killed') kill(cell)
    else afterActorCode(cell.host, () => fail(cell, exit))
  },
  async stopping(self) {
    const { child, isOver } = self.state
    if (isOver) return
    const cell = cellOf(self)
    const progress = progressOf(cell)
    if (!cell.isStopOrdered && cell.spec.restart !== 'temporary') {
      // If no restart follows, the end of the proxy ends the child.
      progress.isHalted ||= (await order(cell, child, 'halt')) !== undefined
      if (progress.isHalted) return
    }
    const ref = refAt(cell.host, child.path)
    await new Promise((resolve) => {
      ref.watch(resolve)
      ref.stop()
    })
  },
})

compiled(remoteChildProxy).standsForUnready = (state) => (state as ProxyState).isUnready === true

/** Makes the proxy's later siblings wait for as long as they would wait for a local child. */
async function checkReadiness(self: Self<ProxyState>): Promise<void> {
  const cell = cellOf(self)
  const { state } = self
  const result = await order(cell, state.child, 'report')
  if (cell.state !== state) return
  if (result !== undefined) state.isUnready = result.isUnready === true
  if (state.isUnready === true) {
    markUnready(cell)
    self.after(readinessCheckMs, 'checkReadiness')
  } else continueStarts(cell)
}

/** Whether this is a proxy whose child has no mailbox until it is spawned again. */
export function awaitsRespawn(cell: Cell): boolean {
  return (cell.flags & (down | starting)) !== 0 && isRemoteChildProxy(cell) && !progressOf(cell).isHalted
}

/** The name of a remote child's proxy among its siblings. */
export function proxyNameOf(path: string): string {
  return path.replaceAll('/', '.')
}

/** Starts a child on another node. @throws {Fault} those of a start, and of `node.spawn` with that place */
export async function startRemoteChild(
  parent: Cell,
  { definition, options, args }: { definition: unknown; options: StartOptions; args: readonly unknown[] },
): Promise<LocalRef> {
  const { host } = parent
  const { name: of, version, spec } = compiled(definition)
  const { name, place, ...given } = options
  const childOptions: ChildOptions = { ...spec.child, ...given }
  // This generated name must be unique across the cluster.
  const path = name ?? `${of}.${host.random.integer(36 ** 8).toString(36)}`
  checkPath(path)
  // Such a child is a root, so it would be outside its parent's tenant.
  const { tenancy } = host
  if (tenancy !== undefined) withScope(tenancy.scopeAt(parent.path), () => checkSpawn(tenancy, path))
  const own = { ...childOptions, name: proxyNameOf(path) }
  const remoteParent = { proxy: `${parent.path}/${own.name}`, definition: parent.definition.name }
  const child: RemoteChild = {
    path,
    definition: of,
    version,
    args,
    place:
      typeof place === 'object' && 'near' in place
        ? { near: { path: place.near.path } }
        : (place ?? 'anywhere'),
    options: {
      ...(childOptions.shutdownMs === undefined ? {} : { shutdownMs: childOptions.shutdownMs }),
      directives: codeRules([
        ...(parent.definition.spec.supervision?.directives ?? []),
        ...(childOptions.directives ?? []),
      ]),
      remoteParent,
    },
  }
  const progress: RestartProgress = { isHalted: false }
  await spawnAndWait(parent, { definition: remoteChildProxy, options: own, args: [child, progress] })
  return refAt(host, path)
}

/** The ref of a local or remote child. */
export function childRef(cell: Cell): LocalRef {
  const path = remotePathOf(cell)
  return path === undefined ? refOf(cell) : refAt(cell.host, path)
}

export function findRemoteChildProxy(parent: Cell, path: string): Cell | undefined {
  return parent.children().find((cell) => remotePathOf(cell) === path)
}

export function isRemoteChildProxy({ definition }: Cell): boolean {
  return definition === compiled(remoteChildProxy)
}

function remotePathOf(cell: Cell): string | undefined {
  // Only `startRemoteChild` spawns proxies.
  return isRemoteChildProxy(cell) ? (cell.args[0] as RemoteChild).path : undefined
}

/** Undefined if each restart spawns a new child. */
function progressOf({ args }: Cell): RestartProgress {
  return args[1] as RestartProgress
}

/** @returns undefined if the child is gone or cannot follow the order */
async function order(
  { host, path }: Cell,
  child: RemoteChild,
  type: ChildOrder['type'],
): Promise<OrderResult | undefined> {
  const ask = refAt(host, child.path).startAsk(
    childOrderName,
    { type, proxy: path } satisfies ChildOrder,
    type === 'report' ? readinessTimeoutMs : timeoutMsMax,
  )
  return (await ask.promise.catch(() => undefined)) as OrderResult | undefined
}

/** Rules that match by class cannot be serialized, so the child finds those in its parent's definition. */
function codeRules(rules: readonly DirectiveRule[]): readonly DirectiveRule[] {
  return rules.flatMap(({ code, error, directive }) =>
    code === undefined || error !== undefined ? [] : [{ code, directive }],
  )
}

/** Reports the remote child's failure to the supervisor as the proxy's own. */
function fail(cell: Cell, exit: Exit, chosen?: Directive): void {
  const { host, flags } = cell
  if ((flags & (down | halting)) !== 0) return
  const fault = exit.fault === undefined ? lostFault(cell, exit) : Fault.from(exit.fault)
  const directive = chosen ?? host.supervision.directive(cell, fault)
  cell.extras.lastFault = fault
  host.events.emit('failed', cell, fault)
  cell.flags |= down
  // A terminated child cannot be resumed.
  host.supervision.failed(cell, fault, directive === 'resume' ? 'restart' : directive)
}

function cellOf(self: Self<ProxyState>): Cell {
  // Right after a move, a ref has no `cell`, so that local messages cannot overtake those in flight.
  const cell = localRef(self.ref).cellOrLast
  invariant(cell !== undefined, 'A running remote child proxy has no cell')
  return cell
}

function lostFault(cell: Cell, { cause }: Exit): Fault {
  return new Fault(
    'node-lost',
    `Cannot reach "${remotePathOf(cell)}": it was lost with its node (${cause})`,
    {
      hint: 'Inspect that node with "why"; the parent restarts the child according to its restart type.',
    },
  )
}

function notClusteredFault(path: string): Fault {
  return new Fault('place-invalid', `Cannot start "${path}" on another node: this node is not in a cluster`, {
    hint: 'Leave the place out, or start the node with the option `cluster`.',
  })
}
