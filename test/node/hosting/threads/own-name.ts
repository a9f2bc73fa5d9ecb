// A test thread that reports whether importing the package by name yields the running instance.
import { Fault } from 'troupe'
import { Fault as Own } from '../../../../runtime/faults/fault-class.ts'
import { letter } from './courier.ts'
import type { ThreadInside } from '../../../../runtime/contracts/threads.ts'

export async function runThread(inside: ThreadInside): Promise<void> {
  inside.wire.write('messages', letter(Fault === Own ? 1 : 0))
}
