// What all systems share: the game's rules, and the frames of the y-websocket protocol.
import * as decoding from 'lib0/decoding'
import * as encoding from 'lib0/encoding'

export interface Move {
  readonly dx: number
  readonly dy: number
}

export interface Player {
  x: number
  y: number
  readonly hand: string
}

export interface Game {
  tick: number
  readonly players: Map<string, Player>
}

export const tickMs = 50
export const handOf = (id: string): string => `cards of ${id}`
export const newPlayer = (id: string): Player => ({ x: 0, y: 0, hand: handOf(id) })
export const newGame = (): Game & { inputs: Map<string, Move> } => ({
  tick: 0,
  players: new Map(),
  inputs: new Map(),
})

/** Each player goes on in the direction of their last input. */
export function step(game: Game, inputs: ReadonlyMap<string, Move>): void {
  game.tick++
  for (const [id, player] of game.players) {
    player.x = (player.x + (inputs.get(id)?.dx ?? 0)) % 800
    player.y = (player.y + (inputs.get(id)?.dy ?? 0)) % 600
  }
}

/** Everybody's position, and only the viewer's hand. */
export function viewFor({ tick, players }: Game, id: string): object {
  const positions: Record<string, object> = {}
  for (const [key, { x, y }] of players) positions[key] = { x, y }
  return { tick, hand: players.get(id)?.hand, players: positions }
}

/** The answer to a state vector. */
export function missingUpdatesFrame(body: Uint8Array): Uint8Array {
  return encoding.encode((frame) => {
    encoding.writeUint8Array(frame, Uint8Array.of(0, 1))
    encoding.writeVarUint8Array(frame, body)
  })
}

/** Undefined for a frame with cursors. */
export function readSync(frame: Uint8Array): { isStateVector: boolean; body: Uint8Array } | undefined {
  if (frame[0] !== 0) return undefined
  return {
    isStateVector: frame[1] === 0,
    body: decoding.readVarUint8Array(decoding.createDecoder(frame.subarray(2))),
  }
}
