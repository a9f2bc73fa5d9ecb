// The name of the machine that runs this process.
import { hostname } from 'node:os'

/** A container's host name does not identify its machine, so `TROUPE_MACHINE` overrides it. */
export function machineName(): string {
  const given = process.env['TROUPE_MACHINE']?.trim() ?? ''
  return given === '' ? hostname() : given
}
