// All faults that a chaos plan can name.
import { databaseRollback } from './database-rollback.ts'
import { loadFaults } from './load-faults.ts'
import { machineFaults } from './machine-faults.ts'
import { networkFaults } from './network-faults.ts'
import { nodeFaults } from './node-faults.ts'
import { outageFaults } from './outage-faults.ts'
import { emulationFaults } from './emulation-faults.ts'
import { sickFaults } from './sick-faults.ts'
import type { ChaosFault } from './chaos-fault.ts'

export const allFaults: readonly ChaosFault[] = [
  ...nodeFaults,
  ...machineFaults,
  ...outageFaults,
  databaseRollback,
  ...networkFaults,
  ...emulationFaults,
  ...loadFaults,
  ...sickFaults,
]

/** The faults of a plan that names none. */
export const catalogue: readonly ChaosFault[] = allFaults.filter(({ isOptIn }) => isOptIn !== true)

export function faultNamed(name: string): ChaosFault | undefined {
  return allFaults.find((fault) => fault.name === name)
}
