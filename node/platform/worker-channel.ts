// A private channel to a worker. `parentPort` is not private: under `node --watch`, Node.js reports each imported file
// there, and any library in the worker may post to it.
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import type { MessagePort, Worker } from 'node:worker_threads'

export interface WorkerChannel {
  readonly worker: Worker
  /** Sends to the worker. Only the worker keeps the process alive. */
  readonly port: MessagePort
}

/**
 * @param start creates the worker, and transfers this port to it
 * @param receive gets every message before the caller's listeners get the worker's `exit` event
 */
export function startWithChannel(
  start: (workerPort: MessagePort) => Worker,
  receive: (message: never) => void,
): WorkerChannel {
  const { port1: port, port2: workerPort } = new MessageChannel()
  const worker = start(workerPort)
  port.on('message', (message) => receive(message as never)).unref()
  worker.once('exit', () => {
    for (let left = receiveMessageOnPort(port); left !== undefined; left = receiveMessageOnPort(port))
      receive(left.message as never)
    port.close()
  })
  return { worker, port }
}
