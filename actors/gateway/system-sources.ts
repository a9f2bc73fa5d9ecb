// What the gateway takes from the process and not from the node: randomness, and the end of an event-loop turn.
import { randomBytes, randomUUID } from 'node:crypto'

export { setImmediate as nextTurn } from 'node:timers/promises'

export const newId = (): string => randomUUID()
export const secretHex = (bytes: number): string => randomBytes(bytes).toString('hex')
export const randomFraction = (): number => Math.random()
