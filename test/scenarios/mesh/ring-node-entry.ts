// One node of the mesh scenario, inside a namespace. The node named `stage` runs the script and asks its parent for cuts.
import { createInterface } from 'node:readline'
import { connectToJoinServer } from '../../../node/cluster/trust/join/join-client.ts'
import { findScenario } from '../../../scenarios/stage/catalogue.ts'
import { foundCluster, joinCluster, makeToken } from '../../../node/cluster/trust/trust-commands.ts'
import { scryptPowerBounds } from '../../../node/cluster/trust/file-cipher.ts'
import { Stage } from '../../../scenarios/stage/stage.ts'
import { startNode } from '../../../node/start-node.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../node/platform/system/system-durable-disk.ts'
import { SystemPathGuard } from '../../../node/cluster/trust/path-guard.ts'
import type { Environment } from '../../../scenarios/stage/environment.ts'

const [name = '', folder = '', listen = '', seed = '', token] = process.argv.slice(2)
const clock = new SystemClock()
const passphrase = 'of a test in namespaces'
const trust = {
  disk: new SystemDurableDisk(),
  guard: new SystemPathGuard(),
  clock,
  passphrase,
  scryptPower: scryptPowerBounds[0],
}
const responses = createInterface({ input: process.stdin })[Symbol.asyncIterator]()
const request = async (...words: string[]): Promise<void> => {
  console.log(JSON.stringify(words))
  await responses.next()
}

if (token === undefined) await foundCluster(`${folder}/trust`, trust)
else await joinCluster(`${folder}/trust`, token, { ...trust, call: (one) => connectToJoinServer(one, clock) })
const scenario = await findScenario('mesh')
const seeds = token === undefined ? [] : [seed]
const node = await startNode({
  name,
  log: false,
  load: scenario.load,
  cluster: { folder, passphrase, listen: [listen], seeds },
})

if (name === 'stage') {
  const names = ['n1', 'n2', 'n3', 'n4']
  for (const other of names)
    await request(
      'start',
      other,
      await makeToken(`${folder}/trust`, { ...trust, addresses: [listen], kind: 'trusted' }),
    )
  const environment: Partial<Environment> = {
    node,
    names,
    clock,
    cutLink: (one, other) => request('cut', one, other),
    heal: () => request('heal'),
  }
  const said = ({ atMs, text }: { atMs: number; text: string }): void => console.error(Math.round(atMs), text)
  // Unlike local processes, namespaces support cuts, as the simulator does.
  const stage = new Stage(environment as Environment, { mode: 'sim', acts: ['cut'], said })
  const members = () => [...(node.cluster?.facts.members() ?? [])]
  await stage.until(
    'all nodes are up',
    () => members().filter(({ status }) => status === 'up').length === 5,
    180_000,
  )
  await request('last', await scenario.play(stage))
}
