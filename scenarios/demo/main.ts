// `npm run demo`: runs three nodes with a live workload until it is interrupted.
import { parseArgs } from 'node:util'
import { Fault } from 'troupe'
import { keyVariable, parseModel } from './model.ts'
import { runDemo } from './run-demo.ts'
import { preventExitDeadlock } from '../../node/platform/system/garbage-collector.ts'

const usage = `Usage: npm run demo -- [--port N] [--only FAMILY]… [--model NAME --model-url URL]
  --port N         the inspector's port; default any free one
  --only FAMILY    run only these families beside the shop; "none" for the shop alone
  --model NAME     the model that generates pipelines
  --model-url URL  its OpenAI-compatible API, such as http://localhost:11434/v1; set ${keyVariable} if it needs a key`

const interrupt = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupt.abort())
const { signal } = interrupt

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      port: { type: 'string', default: '0' },
      only: { type: 'string', multiple: true },
      model: { type: 'string' },
      'model-url': { type: 'string' },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) return console.log(usage)
  const model = parseModel(values.model, values['model-url'])
  await runDemo({
    nodeCount: 3,
    port: Number(values.port),
    only: values.only,
    model,
    signal,
    log: console.log,
  })
}

try {
  await main()
} catch (error) {
  console.error(`Cannot run the demo: ${(error as Error).message}\n${Fault.is(error) ? error.hint : usage}`)
  process.exitCode = 1
}
// A family's mock servers may still be open.
preventExitDeadlock()
process.exit()
