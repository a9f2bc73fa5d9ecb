// Examines a worker that no longer yields. An in-process inspector session can interrupt it.
import { setImmediate, setTimeout } from 'node:timers/promises'

/** A worker inside a native call cannot answer. */
const answerMsMax = 1_000

export type Interrupt = 'runningActor' | 'waitingWork'

/** Call it in the worker. The function runs in the middle of whatever code the worker is executing. */
export function onInterrupt(name: Interrupt, run: () => string | undefined | void): void {
  Reflect.set(globalThis, Symbol.for(`troupe.${name}`), run)
}

/** Resolves with the function's result, or with undefined if the worker does not answer in time or the process has no inspector. */
export async function interruptWorker(threadId: number, name: Interrupt): Promise<unknown> {
  const expression = `globalThis[Symbol.for('troupe.${name}')]?.()`
  return (await callWorker(threadId, [{ method: 'Runtime.evaluate', params: { expression } }]))?.at(-1)
    ?.result?.result?.value
}

/** V8 tells a new debugger of an existing pause before it confirms that the debugger is enabled. */
export async function isPausedByDebugger(threadId: number): Promise<boolean> {
  if (!process.features.inspector || process.getBuiltinModule('node:inspector').url() === undefined)
    return false
  // If this debugger stayed enabled, the worker would stop at its next `debugger` statement, and nobody would resume it.
  const messages = await callWorker(threadId, [{ method: 'Debugger.enable' }, { method: 'Debugger.disable' }])
  return messages?.some(({ method }) => method === 'Debugger.paused') === true
}

interface InspectorMessage {
  readonly id?: number
  readonly method?: string
  readonly result?: { readonly result?: { readonly value?: unknown } }
}

/** Resolves with the worker's messages up to and including its response to the first request. */
async function callWorker(
  threadId: number,
  requests: readonly object[],
): Promise<InspectorMessage[] | undefined> {
  const answer = Promise.withResolvers<InspectorMessage[] | undefined>()
  const received: InspectorMessage[] = []
  await using cleanup = new AsyncDisposableStack()
  try {
    const session = new (process.getBuiltinModule('node:inspector').Session)()
    const attached: string[] = []
    session.connect()
    // A session must not be disconnected from within one of its own events.
    cleanup.defer(async () => {
      await setImmediate()
      // Disconnecting does not end the sessions inside the workers.
      for (const sessionId of attached) session.post('NodeWorker.detach', { sessionId }, () => {})
      session.disconnect()
    })
    const failed = (error: unknown): void => (error === null ? undefined : answer.resolve(undefined))
    session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
      attached.push(sessionId)
      // `workerId` is numbered by the session; only the title has the thread id.
      if (!workerInfo.title.startsWith(`[worker ${threadId}]`)) return
      for (const [index, request] of requests.entries()) {
        const message = JSON.stringify({ id: index + 1, ...request })
        session.post('NodeWorker.sendMessageToWorker', { sessionId, message }, failed)
      }
    })
    session.on('NodeWorker.receivedMessageFromWorker', ({ params: { message } }) => {
      const parsed = JSON.parse(message) as InspectorMessage
      received.push(parsed)
      if (parsed.id === 1) answer.resolve([...received])
    })
    session.post('NodeWorker.enable', { waitForDebuggerOnStart: false }, failed)
  } catch {
    return undefined
  }
  return await Promise.race([answer.promise, setTimeout(answerMsMax, undefined, { ref: false })])
}
