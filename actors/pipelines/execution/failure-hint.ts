// Chooses the advice for an error of a connector's library.
import { Fault } from 'troupe'
import type { Connector } from '../connectors/connector.ts'

const sqliteConstraintCode = 19

/** By the start of the SQLSTATE, which PostgreSQL and MySQL report. */
const hints: readonly (readonly [RegExp, string])[] = [
  [
    /^(23|44)/,
    'The rows violate a constraint of the table. Correct or filter them; for a repeated key, use "mode: upsert" with that key.',
  ],
  [/^2[12]/, 'Correct the value, or change the type of its column.'],
  [/^42501/, 'Grant the user this privilege.'],
  [/^(42|3F)/, 'Check the names of the table and its columns, the query, and the privileges of the user.'],
  [/^(40|55)/, 'The task met a concurrent transaction. Run it again.'],
  [/^(P0|45|0A|25|53|54)/, 'Correct the cause that the server names.'],
]

export function failureHint(connector: Connector, error: unknown): string {
  const { code, sqlState, errcode, errno } = (error ?? {}) as Readonly<Record<string, unknown>>
  if (String(code).endsWith('MODULE_NOT_FOUND'))
    return Fault.wrap(error, 'connector-failed', connector.title).hint
  // MySQL reports a missing value and a failed check as general errors.
  const isConstraint =
    (typeof errcode === 'number' && errcode % 256 === sqliteConstraintCode) ||
    (sqlState !== undefined && (errno === 1364 || errno === 3819))
  const state = isConstraint ? '23000' : (sqlState ?? code)
  const known =
    typeof state === 'string' && state.length === 5 ? hints.find(([start]) => start.test(state)) : undefined
  if (known !== undefined) return known[1]
  return connector.isLocal === true
    ? 'Check the format and the permissions of the file, and the free disk space.'
    : 'Check the options and credentials, and that the system is reachable.'
}
