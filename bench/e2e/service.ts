// Starts the built package as a service, and measures the CPU time of one request at a time.
import { connect } from '../../node/client/index.ts'
import { freePort } from '../../test/support/programs.ts'
import { cli, untilOk } from './deployment.ts'
import type { Servers } from './servers.ts'

export const token = 'bench-token-0123456789abcdef0123456789'
/** The system counts CPU time in steps of 10 ms. */
const measured = { cpuMs: 400, callsMost: 1_000 }

export type Client = ReturnType<typeof connect>
export type Work = (turn: number) => Promise<unknown>

export async function serve(
  servers: Servers,
  app: string,
  place: readonly string[] = ['--data', 'data'],
  env: NodeJS.ProcessEnv = {},
): Promise<{ readonly url: string; readonly client: Client }> {
  const port = await freePort()
  const address = `127.0.0.1:${port}`
  const words = ['serve', '--app', app, ...place, '--http', address, '--requests-per-second-max', '1000000']
  servers.start(process.execPath, [cli, ...words], {
    ...env,
    TROUPE_ADMIN_TOKEN: token,
    NODE_OPTIONS: '',
  })
  const url = `http://${address}`
  await untilOk(port, '/readyz')
  return { url, client: servers.use(connect(url, { token })) }
}

/** After as long a warm-up. */
export async function cpuMsOf(servers: Pick<Servers, 'cpuMs'>, work: Work): Promise<number> {
  let [turn, each] = [0, 0]
  for (let round = 0; round < 2; round++) {
    const [fromMs, fromTurn] = [servers.cpuMs, turn]
    do await work(turn++)
    while (servers.cpuMs - fromMs < measured.cpuMs && turn - fromTurn < measured.callsMost)
    each = (servers.cpuMs - fromMs) / (turn - fromTurn)
  }
  return each
}
