// The game, without any networking. Each player runs for a coin that only they can see.
export interface Point {
  x: number
  y: number
}

export interface Player {
  at: Point
  /** Each coordinate is -1, 0 or 1. */
  heading: Point
  coin: Point
}

export const field = { width: 640, height: 400 }
export const tickMs = 50
export const playersMost = 8
const speed = 8
const reach = 22

export function randomPoint(random: () => number): Point {
  const within = (size: number): number => Math.round(reach + random() * (size - 2 * reach))
  return { x: within(field.width), y: within(field.height) }
}

/** Moves a player by one tick, and returns whether they have reached their coin. */
export function step({ at, heading, coin }: Player): boolean {
  at.x = Math.max(reach, Math.min(field.width - reach, at.x + speed * heading.x))
  at.y = Math.max(reach, Math.min(field.height - reach, at.y + speed * heading.y))
  return Math.hypot(at.x - coin.x, at.y - coin.y) <= reach
}
