// The limits of SQL over entities.
import { Fault } from '../../../runtime/faults/fault.ts'
import { memoryLimitBytes } from '../../platform/system/system-usage.ts'

/** How long a read's SQL statement waits for its tables, and how long it may then run. */
export const sqlReadMsMax = 5_000
/** The same for a statement of `troupe sql`. */
export const sqlOperatorMsMax = 60_000
/** SQL statements that wait or run on one node. */
export const sqlStatementsMax = 1_024
/** The same for one caller. */
export const sqlCallerStatementsMax = 256
/** The memory of a node's SQL engine, in MiB. With less than 4 GiB, it gets a quarter. */
export const sqlMemoryMiBDefault = 1_024

export const sqlMemoryVariable = 'TROUPE_SQL_MEMORY_MIB'

/** @param isSimulated the result must then not depend on the machine @throws {Fault} `option-invalid` */
export function sqlMemoryMiB(isSimulated: boolean = false): number {
  const given = process.env[sqlMemoryVariable]
  if (given === undefined && isSimulated) return sqlMemoryMiBDefault
  if (given === undefined) return Math.min(sqlMemoryMiBDefault, Math.floor(memoryLimitBytes() / 4 / 2 ** 20))
  if (/^[1-9]\d{1,6}$/.test(given)) return Number(given)
  throw new Fault('option-invalid', `Cannot run SQL: ${sqlMemoryVariable} is not a number of MiB from 10`, {
    hint: `Set it to a whole number, such as ${sqlMemoryMiBDefault}.`,
  })
}
