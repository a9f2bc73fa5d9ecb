// Translates driver errors into faults. The original is dropped, because it can reference the password.
import { DatabaseError } from 'pg'
import { Fault } from '../../../runtime/faults/fault.ts'
import { storeConnectionsMax } from './lanes.ts'
import type { StoreAddress } from '../../store-options.ts'

/** SQLSTATEs for connections, deadlocks, resources, shutdown, I/O, lock timeouts and a demoted primary. */
const transientStates = /^(08|40|53|57|58|55P03|25006)/
/** OpenSSL's errors for a certificate from a private authority. */
const unknownAuthority: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
])

export function databaseFault(error: unknown, { label, schema }: StoreAddress): Fault {
  if (Fault.is(error)) return error
  const { message: reason, code = '' } = error as NodeJS.ErrnoException
  const message = `Cannot use PostgreSQL at ${label}: ${reason === '' ? code : reason}`
  if (code.startsWith('28') || /SASL|authentication failed/.test(reason))
    return new Fault('store-denied', message, { hint: 'Check the user, the password and pg_hba.conf.' })
  if (code === '42501')
    return new Fault('store-denied', message, {
      hint: `Make the user the owner of the schema "${schema}", or grant it CREATE on the database.`,
    })
  if (code === '3D000')
    return new Fault('store-invalid', message, {
      hint: 'Create the database, or correct its name in the URL.',
    })
  if (error instanceof DatabaseError && !transientStates.test(code))
    return new Fault('store-failed', message, {
      hint: `Check the server's log, and that only Troupe changes the schema "${schema}".`,
      details: { state: code },
    })
  return new Fault('store-unavailable', message, {
    hint: outageHint(code),
    outcome: 'unknown',
  })
}

function outageHint(code: string): string {
  if (unknownAuthority.has(code))
    return "Download the certificate of the database's authority, and add sslmode=verify-full&sslrootcert=FILE to the URL."
  if (code === 'ENOENT') return 'Check the files that the URL names, such as sslrootcert.'
  // too_many_connections
  if (code === '53300')
    return `Allow ${storeConnectionsMax} connections for each node in max_connections and in any limit of the role or database, or use PgBouncer.`
  return 'Check the host, port and sslmode, and that the server is a running primary.'
}
