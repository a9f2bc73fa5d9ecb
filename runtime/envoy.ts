// A local proxy that represents a remote child in the supervision tree and mirrors its exits.
import { checkPath } from './path.ts'
import { compiled, defineActor } from './definition.ts'
import { down, halting } from './cell-flags.ts'
import { afterCode } from './hook.ts'
import { Fault } from './fault.ts'
import { invariant } from './invariant.ts'
import { kill } from './ending.ts'
import { localRef, refAt, refOf } from './ref.ts'
import { spawnAndWait } from './spawn.ts'
import type { ChildOptions, DirectiveRule } from './supervision.ts'
import type { Cell } from './cell.ts'
import type { Exit } from './exit.ts'
import type { FarChild } from './abroad.ts'
import type { LocalRef } from './ref.ts'
import type { Definition, Self, StartOptions } from './actor.ts'

interface EnvoyState {
  readonly child: FarChild
  /** The child has already terminated. */
  isOver: boolean
}

/** Registered on every thread, so proxies can move with their parent. */
export const envoy: Definition<[child: FarChild], EnvoyState> = defineActor('troupe.envoy', {
  state: (child: FarChild): EnvoyState => ({ child, isOver: false }),
  on: {},
  async started(self) {
    const { host, path } = cellOf(self)
    const { child } = self.state
    if (host.abroad === undefined) throw aloneFault(child.path)
    await host.abroad.start(child, path)
    self.watch(refAt(host, child.path))
  },
  down(self, _ref, exit) {
    self.state.isOver = true
    const cell = cellOf(self)
    // Termination is deferred until this hook returns.
    if (exit.cause === 'stopped') self.stop()
    else if (exit.cause === 'killed') kill(cell)
    else afterCode(cell.host, () => fail(cell, exit))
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
export async function startFar(
  parent: Cell,
  { definition, options, args }: { definition: unknown; options: StartOptions; args: readonly unknown[] },
): Promise<LocalRef> {
  const { host } = parent
  const { name: of, version, spec } = compiled(definition)
  const { name, place, ...given } = options
  const wish: ChildOptions = { ...spec.child, ...given }
  // This generated name must be unique across the cluster.
  const path = name ?? `${of}.${host.random.integer(36 ** 8).toString(36)}`
  checkPath(path)
  const child: FarChild = {
    path,
    definition: of,
    version,
    args,
    place:
      typeof place === 'object' && 'near' in place
        ? { near: { path: place.near.path } }
        : (place ?? 'anywhere'),
    options: {
      ...(wish.shutdownMs === undefined ? {} : { shutdownMs: wish.shutdownMs }),
      directives: codeRules(parent),
    },
  }
  const own = { ...wish, name: path.replaceAll('/', '.') }
  await spawnAndWait(parent, { definition: envoy, options: own, args: [child] })
  return refAt(host, path)
}

/** The ref of a local or remote child. */
export function childRef(cell: Cell): LocalRef {
  const path = farPathOf(cell)
  return path === undefined ? refOf(cell) : refAt(cell.host, path)
}

export function envoyFor(parent: Cell, path: string): Cell | undefined {
  return parent.children().find((cell) => farPathOf(cell) === path)
}

export function isEnvoy({ definition }: Cell): boolean {
  return definition === compiled(envoy)
}

function farPathOf(cell: Cell): string | undefined {
  // Only `startRemoteChild` spawns proxies.
  return isEnvoy(cell) ? (cell.args[0] as FarChild).path : undefined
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
  cell.rare.lastFault = fault
  host.events.emit('failed', cell, fault)
  cell.flags |= down
  // A terminated child cannot be resumed.
  host.supervision.failed(cell, fault, directive === 'resume' ? 'restart' : directive)
}

function cellOf(self: Self<EnvoyState>): Cell {
  const { cell } = localRef(self.ref)
  invariant(cell !== undefined, 'A running remote child proxy has no cell')
  return cell
}

function lostFault(cell: Cell, { cause }: Exit): Fault {
  return new Fault('node-lost', `Cannot reach "${farPathOf(cell)}": it was lost with its node (${cause})`, {
    hint: 'Inspect that node with "why"; the parent restarts the child according to its restart type.',
  })
}

function aloneFault(path: string): Fault {
  return new Fault('place-invalid', `Cannot start "${path}" on another node: this node is not in a cluster`, {
    hint: 'Leave the place out, or start the node with the option `cluster`.',
  })
}
