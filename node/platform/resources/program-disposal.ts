// Ends a resource that is a child process. Node's own disposer sends a signal and does not wait.
import type { ChildProcess } from 'node:child_process'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { Flush } from '../../../runtime/cell/resources/stream-disposal.ts'

const inputMsMax = 30_000
const pipeMs = 1_000

export type ProgramObserver = (pid: number, isRunning: boolean) => void

/** They end the programs of a thread or a process that is lost. */
export const programObservers: Set<ProgramObserver> = new Set()

export function reportProgram(pid: number, isRunning: boolean): void {
  for (const observe of programObservers) observe(pid, isRunning)
}

/** Whether this is a child process that has no disposer of its own. */
export function isProgram(resource: unknown): resource is ChildProcess {
  if (!('spawnargs' in Object(resource)) || Symbol.asyncDispose in Object(resource)) return false
  const { prototype } = process.getBuiltinModule('node:child_process').ChildProcess
  return (resource as Partial<Disposable>)[Symbol.dispose] === prototype[Symbol.dispose]
}

export function followProgram(program: ChildProcess): void {
  const { pid } = program
  if (pid === undefined || hasExited(program)) return
  reportProgram(pid, true)
  program.once('exit', () => reportProgram(pid, false))
}

/** Lets it read its input, then sends SIGTERM, and SIGKILL when the time is up. @param flush undefined in a kill, which sends only SIGKILL */
export async function disposeProgram(program: ChildProcess, flush: Flush | undefined): Promise<void> {
  if (program.pid === undefined || hasExited(program)) return
  if (flush === undefined) return void program.kill('SIGKILL')
  const exited = new Promise((resolve) => program.once('exit', resolve))
  const alarm = flush.timers.alarm(flush.dueMs, () => {
    flush.warn('was killed, because it had not exited when the time to stop or move was over')
    program.kill('SIGKILL')
  })
  await inputRead(program, flush, exited)
  // A `stopping` hook may have sent a signal already, and many programs take a second one as an order to abort.
  if (!program.killed && !hasExited(program)) program.kill('SIGTERM')
  await Promise.race([exited, flush.killed.then(() => program.kill('SIGKILL'))])
  alarm.cancel()
}

/** Ends an input that has been used. What the pipe still holds cannot be seen, so the program gets some time for it. */
async function inputRead(
  { stdin }: ChildProcess,
  { timers, dueMs, killed }: Flush,
  exited: Promise<unknown>,
): Promise<void> {
  if (stdin === null || stdin.destroyed || Reflect.get(stdin, 'bytesWritten') === 0) return
  const { promise, resolve } = Promise.withResolvers<void>()
  const inMs = (ms: number): Alarm => timers.alarm(timers.now() + ms, resolve)
  // The other half of the time is for the signal.
  const alarms = [inMs(Math.min(inputMsMax, (dueMs - timers.now()) / 2))]
  stdin.on('error', () => resolve()).end(() => alarms.push(inMs(pipeMs)))
  await Promise.race([promise, exited, killed])
  for (const alarm of alarms) alarm.cancel()
}

function hasExited({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null
}
