// The thread that runs a local embedding model. It answers each text, in order, with a vector or an error.
import { workerData } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import type { FeatureExtractionPipeline } from '@huggingface/transformers'
import type { LocalModel, ModelResponse } from './model-thread.ts'

const { model, dtype, pooling, cacheDir, port } = workerData as LocalModel & { port: MessagePort }
let extract: FeatureExtractionPipeline | undefined
let queue = Promise.resolve()

async function embed(text: string): Promise<ModelResponse> {
  try {
    const { pipeline } = await import('@huggingface/transformers')
    extract ??= await pipeline('feature-extraction', model, {
      dtype,
      cache_dir: cacheDir,
      session_options: { intraOpNumThreads: 1 },
    })
    return { vector: Array.from((await extract(text, { pooling })).data as Float32Array) }
  } catch (error) {
    return { problem: String(error), isMissing: (error as { code?: string }).code === 'ERR_MODULE_NOT_FOUND' }
  }
}

port.on('message', (text: string) => {
  queue = queue.then(async () => port.postMessage(await embed(text), []))
})
