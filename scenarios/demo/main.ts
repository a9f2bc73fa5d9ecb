// `npm run demo`: runs three nodes with a live workload until it is interrupted.
import { once } from 'node:events'
import { parseArgs, styleText } from 'node:util'
import { Fault } from 'troupe'
import { startDemo } from './start-demo.ts'

const usage = `Usage: npm run demo -- [--port N] [--only FAMILY]…
  --port N       the inspector's port; default any free one
  --only FAMILY  run only these families beside the shop; "none" for the shop alone`

const interrupt = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupt.abort())
const { signal } = interrupt

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      port: { type: 'string', default: '0' },
      only: { type: 'string', multiple: true },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) return console.log(usage)
  console.log('Starting three nodes…')
  await using demo = await startDemo({
    port: Number(values.port),
    only: values.only,
    signal,
    log: console.log,
  })
  console.log(`\nOpen ${styleText(['bold', 'cyan'], demo.loginUrl)}`)
  console.log(`The link works once. In another browser, sign in with the token ${demo.token}`)
  console.log('Press Ctrl-C to stop the nodes and delete their data.\n')
  await demo.seeded
  if (!signal.aborted) await once(signal, 'abort')
}

try {
  await main()
} catch (error) {
  if (!signal.aborted) {
    console.error(`Cannot run the demo: ${(error as Error).message}\n${Fault.is(error) ? error.hint : usage}`)
    process.exitCode = 1
  }
}
// A family's mock servers may still be open.
process.exit()
