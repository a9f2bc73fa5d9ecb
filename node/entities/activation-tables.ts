// Finds the activation table of a thread. It imports types only, so that a worker's bootstrap does not load the kernel.
import type { Host } from '../../runtime/cell.ts'
import type { ActivationTable } from './activation-table.ts'

export const activationTables: WeakMap<Host, ActivationTable> = new WeakMap()
