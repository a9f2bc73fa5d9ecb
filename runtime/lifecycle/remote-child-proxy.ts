// A local proxy that represents a remote child in the supervision tree and mirrors its exits.
import { checkPath } from '../path.ts'
import { compiled, defineActor } from '../definition.ts'
import { down, halting } from '../cell-flags.ts'
import { afterActorCode } from './hook.ts'
import { Fault } from '../fault.ts'
import { invariant } from '../invariant.ts'
import { kill } from './termination.ts'
import { localRef, refAt, refOf } from '../messaging/ref.ts'
import { spawnAndWait } from './spawn.ts'
import type { ChildOptions, DirectiveRule } from '../supervision.ts'
import type { Cell } from '../cell.ts'
import type { Exit } from './exit.ts'
import type { RemoteChild } from '../contracts/remote-spawner.ts'
import type { LocalRef } from '../messaging/ref.ts'
import type { Definition, Self, StartOptions } from '../actor.ts'

interface ProxyState {
  readonly child: RemoteChild
  /** The child has already terminated. */
  isOver: boolean
}

/** Registered on every thread, so proxies can move with their parent. */
export const remoteChildProxy: Definition<[child: RemoteChild], ProxyState> = defineActor('troupe.envoy', {
  state: (child: RemoteChild): ProxyState => ({ child, isOver: false }),
  on: {},
  async started(self) {
    const { host, path } = cellOf(self)
    const { child } = self.state
    if (host.remoteSpawner === undefined) throw notClusteredFault(child.path)
    await host.remoteSpawner.start(child, path)
    self.watch(refAt(host, child.path))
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
    const ref = refAt(cellOf(self).host, child.path)
    await new Promise((resolve) => {
      ref.watch(resolve)
      ref.stop()
    })
  },
})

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
      directives: codeRules(parent),
    },
  }
  const own = { ...childOptions, name: path.replaceAll('/', '.') }
  await spawnAndWait(parent, { definition: remoteChildProxy, options: own, args: [child] })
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

/** The parent's rules that match by code. Rules that match by class cannot be serialized. */
function codeRules({ definition }: Cell): readonly DirectiveRule[] {
  const rules = definition.spec.supervision?.directives ?? []
  return rules.flatMap(({ code, error, directive }) =>
    code === undefined || error !== undefined ? [] : [{ code, directive }],
  )
}

/** Reports the remote child's failure to the supervisor as the proxy's own. */
function fail(cell: Cell, exit: Exit): void {
  const { host, flags } = cell
  if ((flags & (down | halting)) !== 0) return
  const fault = exit.fault === undefined ? lostFault(cell, exit) : Fault.from(exit.fault)
  const directive = host.supervision.directive(cell, fault)
  cell.extras.lastFault = fault
  host.events.emit('failed', cell, fault)
  cell.flags |= down
  // A terminated child cannot be resumed.
  host.supervision.failed(cell, fault, directive === 'resume' ? 'restart' : directive)
}

function cellOf(self: Self<ProxyState>): Cell {
  const { cell } = localRef(self.ref)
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
