// Refuses runtimes that imitate Node.js but lack the threads, module hooks and native modules that a node needs.
import { Fault } from '../../runtime/faults/fault.ts'

/** @throws {Fault} `start-failed` */
export function requireNodeJs(): void {
  const other = ['Bun', 'Deno'].find((name) => name.toLowerCase() in process.versions)
  if (other === undefined) return
  throw new Fault(
    'start-failed',
    `A Troupe service needs Node.js; ${other} can only connect to one, with "troupe/client"`,
    {
      hint: 'Run this program with Node.js 24.7 or newer.',
    },
  )
}
