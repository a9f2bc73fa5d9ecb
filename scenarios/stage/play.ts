// Runs a scenario in one mode and compares its result with the expected line.
import { checkActs } from './world.ts'
import { Fault } from '../../runtime/fault.ts'
import { findPiece } from './repertoire.ts'
import { Stage } from './stage.ts'
import type { Mode, World, WorldOrder } from './world.ts'
import type { Piece } from './repertoire.ts'
import type { SaidLine } from './stage.ts'

export interface PlayOrder extends Pick<
  WorldOrder,
  'seed' | 'cluster' | 'passphraseFile' | 'address' | 'signal'
> {
  readonly mode: Mode
  /** Overrides the node count; must be at least the scenario's own. */
  readonly nodes?: number | undefined
  /** Called for each output line. */
  said?(line: SaidLine): void
}

export interface Played {
  readonly scenario: string
  readonly mode: Mode
  /** The simulator seed; null in other modes. */
  readonly seed: number | null
  readonly nodes: number
  /** By the clock of the nodes. */
  readonly tookMs: number
  readonly lines: readonly SaidLine[]
  readonly last: string
  readonly promise: string
  readonly isKept: boolean
}

/**
 * Runs a scenario by name or file path, in the simulator by default.
 * @throws {Fault} `scenario-unknown` `file-unloadable` `scenario-invalid` `act-impossible` `argument-invalid`, or a
 * fault from the script
 * @example
 * const { isKept, last } = await playScenario('./scenarios/checkout.ts', { seed: 7 })
 */
export async function playScenario(name: string, options: Partial<PlayOrder> = {}): Promise<Played> {
  const { signal } = new AbortController()
  return await play(await findPiece(name), { mode: 'sim', seed: 1, signal, ...options })
}

/** @throws {Fault} `act-impossible` `argument-invalid` before any node starts, or a fault from the script */
export async function play(piece: Piece, order: PlayOrder): Promise<Played> {
  const { mode, seed } = order
  checkActs(mode, piece.acts ?? [])
  const count = countOf(piece, order.nodes)
  const { threads = 0, isDurable = false, kinds = {}, load } = piece
  await using world = await openWorld(mode, { ...order, count, kinds, threads, isDurable, load })
  const stage = new Stage(world, { mode, acts: piece.acts ?? [], said: (line) => order.said?.(line) })
  const last = await world.through(piece.play(stage))
  return {
    scenario: piece.name,
    mode,
    seed: mode === 'sim' ? seed : null,
    nodes: world.names.length + 1,
    tookMs: stage.nowMs,
    lines: stage.lines,
    last,
    promise: piece.promise,
    isKept: piece.scenario.isKeptBy(last),
  }
}

function countOf({ name, nodes = 0 }: Piece, asked: number = nodes): number {
  if (asked >= nodes) return asked
  throw new Fault('argument-invalid', `Cannot run "${name}" with ${asked} nodes: it needs ${nodes}`, {
    hint: `Give ${nodes} or more, or leave it out.`,
  })
}

/** Modes are loaded lazily. */
async function openWorld(mode: Mode, order: WorldOrder): Promise<World> {
  switch (mode) {
    case 'sim':
      return await (await import('./sim-world.ts')).SimWorld.open(order)
    case 'local':
      return await (await import('./local-world.ts')).LocalWorld.open(order)
    case 'attach':
      return await (await import('./attached-world.ts')).AttachedWorld.open(order)
  }
}
