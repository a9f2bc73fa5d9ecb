// Tells the errors that concern one table of a replica from those that concern a connection.
import { Fault } from 'troupe'
import { messageOf } from '../data/libraries.ts'
import { hidePassword } from '../execution/endpoint.ts'
import type { Client } from 'pg'

export const codeOf = (error: unknown): string => String((error as { code?: unknown }).code)

export const isConnectionError = (error: unknown): boolean =>
  /^(08|57P0|53300|E[A-Z_]+$)/.test(codeOf(error)) ||
  (!/^[\dP][\dA-Z]{4}$/.test(codeOf(error)) &&
    /connection (terminated|ended|error)|socket|timeout|set lock on file/i.test(messageOf(error)))

/** A deadlock, or a table or column that has disappeared between two statements. */
export const isRace = (error: unknown): boolean => /^(40P01|42P01|42703)$/.test(codeOf(error))

/** PostgreSQL names the dependent objects in the detail. Other details can quote whole rows. */
export function causeOf(error: unknown): string {
  const detail = /^(2BP01|0A000)$/.test(codeOf(error)) && (error as { detail?: string }).detail
  return hidePassword(detail ? `${messageOf(error)}: ${detail}` : messageOf(error)).slice(0, 1000)
}

export function faultOf(error: unknown): Fault {
  if (Fault.is(error) && error.code !== 'sql-failed') return error
  if (codeOf(error) === '55P03')
    return new Fault('replica-conflict', 'Another process is replicating to this target', {
      hint: 'Stop it first.',
    })
  return new Fault('replication-failed', `Cannot replicate: ${causeOf(error)}`, {
    hint: 'Correct the cause and run the same command, which continues. A slot retains the log of the source until then, or until --remove.',
  })
}

/** Ends a batch, which is then repeated without the table. */
export class TableFailure extends Error {
  readonly table: string
  /** `retry` copies the table again, and pauses it if that keeps failing. */
  readonly remedy: 'copy' | 'retry' | 'pause'

  constructor(table: string, remedy: TableFailure['remedy'], cause: unknown) {
    super(causeOf(cause), { cause })
    this.table = table
    this.remedy = remedy
  }
}

export const alteredFailure = (table: string): TableFailure =>
  new TableFailure(table, 'copy', 'Rows changed under other columns, partitions or another replica identity')

export function forTable<T>(table: string, remedy: TableFailure['remedy'], work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    throw isConnectionError(error) || /^(40P01|55P03)$/.test(codeOf(error))
      ? error
      : new TableFailure(table, remedy, error)
  })
}

/** Runs `work`, and undoes it if it fails with one of these SQL states. Returns whether it succeeded. */
export async function attempt(
  client: Client,
  states: RegExp,
  work: () => Promise<unknown>,
): Promise<boolean> {
  await client.query('SAVEPOINT attempt')
  try {
    await work()
    await client.query('RELEASE attempt')
    return true
  } catch (error) {
    if (!states.test(codeOf(error))) throw error
    await client.query('ROLLBACK TO attempt; RELEASE attempt')
    return false
  }
}
