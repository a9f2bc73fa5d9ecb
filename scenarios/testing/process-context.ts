// Tells which simulated process runs the code outside actors: an app's hooks, commands and routes.
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Clock } from '../../runtime/contracts/clock.ts'

/** A process is represented by its clock, whose callbacks pause and end with it. */
export const processClock: AsyncLocalStorage<Clock> = new AsyncLocalStorage()
