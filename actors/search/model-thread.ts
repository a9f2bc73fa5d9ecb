// Runs a local embedding model in a thread of its own, because inference blocks the thread that does it.
import { MessageChannel, Worker } from 'node:worker_threads'
import { Fault } from 'troupe'
import type { MessagePort } from 'node:worker_threads'

export interface LocalModel {
  readonly model: string
  readonly dtype: 'fp32' | 'q8'
  readonly pooling: 'mean' | 'cls'
  readonly cacheDir: string
}

export type ModelResponse = { vector: number[] } | { problem: string; isMissing?: boolean }

const entry = new URL(`./model-entry.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url)
/** Embedders with the same settings share a thread, which does not keep the process alive while it is idle. */
const threads = new Map<
  string,
  { worker: Worker; port: MessagePort; waiting: ((response: ModelResponse) => void)[] }
>()

/** Rejects with `embedder-unavailable`. */
export async function embedLocally(model: LocalModel, text: string): Promise<number[]> {
  const { worker, port, waiting } = threads.get(JSON.stringify(model)) ?? start(model)
  const response = await new Promise<ModelResponse>((resolve) => {
    waiting.push(resolve)
    worker.ref()
    port.postMessage(text, [])
  })
  if ('vector' in response) return response.vector
  throw new Fault('embedder-unavailable', `Cannot load the model "${model.model}": ${response.problem}`, {
    hint: response.isMissing
      ? 'Run npm install @huggingface/transformers, or set the url of an embeddings endpoint.'
      : 'Check the network and that the model has ONNX weights, or give the path of a downloaded model.',
  })
}

function start(model: LocalModel): NonNullable<ReturnType<typeof threads.get>> {
  // A worker inherits `--input-type`, which Node.js refuses for an entry file but not for an import.
  const source = new URL(`data:text/javascript,${encodeURIComponent(`import ${JSON.stringify(entry.href)}`)}`)
  // Under `--watch`, Node.js posts its own messages to `parentPort`, so the thread gets a private channel.
  const { port1: port, port2: workerPort } = new MessageChannel()
  const worker = new Worker(source, {
    name: 'troupe-embeddings',
    workerData: { ...model, port: workerPort },
    transferList: [workerPort],
  })
  const waiting: ((response: ModelResponse) => void)[] = []
  let problem = 'its thread has ended'
  port.on('message', (response: ModelResponse) => {
    waiting.shift()?.(response)
    if (waiting.length === 0) worker.unref()
  })
  port.unref()
  worker.on('error', (error) => (problem = String(error)))
  worker.on('exit', () => {
    threads.delete(JSON.stringify(model))
    for (const resolve of waiting.splice(0)) resolve({ problem })
  })
  threads.set(JSON.stringify(model), { worker, port, waiting })
  return { worker, port, waiting }
}
