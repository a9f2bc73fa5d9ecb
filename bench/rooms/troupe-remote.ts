// The game on two nodes of the built package: one has all the sockets, and the other all the rooms. Needs Linux.
import { connect } from 'troupe/client'
import { deploy } from '../e2e/deployment.ts'
import { Servers } from '../e2e/servers.ts'
import { gameRooms, host } from './system.ts'
import { appFile, system as lone } from './troupe.ts'
import type { System } from './system.ts'

let servers: Servers | undefined

export const system: System = {
  ...lone,
  async serve() {
    servers = new Servers()
    const { ports, adminToken } = await deploy(servers, { app: appFile, nodes: 2, flags: ['--threads=1'] })
    const [port = 0] = ports
    using admin = connect(`${host}:${port}`, { token: adminToken })
    for (let room = 0; room < gameRooms; room++)
      await admin.call('move', { actor: `game/r${room}`, to: 'n1', yes: true })
    return port
  },
  processes: () => servers,
}
