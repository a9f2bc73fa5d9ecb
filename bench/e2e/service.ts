// Starts the built package as a service, and measures the CPU time of one request at a time.
import { connect } from '../../node/client/index.ts'
import { deploy } from './deployment.ts'
import type { DeploymentOptions } from './deployment.ts'
import type { Servers } from './servers.ts'

/** The system counts CPU time in steps of 10 ms. */
const measured = { cpuMs: 400, callsMost: 1_000 }

export type Client = ReturnType<typeof connect>
export type Work = (turn: number) => Promise<unknown>

/** The client is that of the first node. */
export async function serve(
  servers: Servers,
  app: string,
  options: Partial<DeploymentOptions> = {},
): Promise<{ readonly url: string; readonly token: string; readonly client: Client }> {
  const env = { ...options.env, NODE_OPTIONS: '' }
  const { ports, adminToken: token } = await deploy(servers, { app, nodes: 1, ...options, env })
  const url = `http://127.0.0.1:${ports[0]}`
  return { url, token, client: servers.use(connect(url, { token })) }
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
