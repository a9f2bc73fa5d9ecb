// Runs the demo until it is interrupted, and tells the visitor where it is.
import { once } from 'node:events'
import { styleText } from 'node:util'
import { keyVariable } from './model.ts'
import { startDemo } from './start-demo.ts'
import type { DemoOptions } from './start-demo.ts'

export async function runDemo(options: DemoOptions): Promise<void> {
  const { log, signal, nodeCount, folder, model } = options
  log(nodeCount === 1 ? 'Starting a node…' : `Starting ${nodeCount} nodes…`)
  try {
    await using demo = await startDemo(options)
    log(`\nOpen ${styleText(['bold', 'cyan'], demo.loginUrl)}`)
    log(`The link works once. In another browser, sign in with the token ${demo.token}`)
    if (model === undefined)
      log(`To generate your own pipelines, add --model NAME --model-url URL, with any key in ${keyVariable}.`)
    log(
      `Press Ctrl-C to stop. The data ${folder === undefined ? 'is then deleted' : `stays in ${folder}`}.\n`,
    )
    await demo.seeded
    if (!signal.aborted) await once(signal, 'abort')
  } catch (error) {
    if (!signal.aborted) throw error
  }
}
