// Troupe with one worker thread, or `THREADS`.
import { join } from 'node:path'
import { connect } from 'troupe/client'
import { host } from './system.ts'
import { system as ws } from './ws.ts'
import type { System } from './system.ts'

export const appFile: string = join(import.meta.dirname, 'troupe-app.ts')

export const system: System = {
  async serve(data) {
    const { startService } = await import('troupe')
    const http = { listen: `${host}:0`, socketsMax: 100_000, requestsPerSecondMax: 100_000 }
    const service = await startService({
      apps: [appFile],
      data,
      threads: Number(process.env['THREADS'] ?? 1),
      http,
    })
    return Number(new URL(service.url).port)
  },

  async join(visit) {
    const { address, kind, room, user, got } = visit
    if (kind === 'editor') return await ws.join(visit)
    const entity = connect(address, { token: user }).entity(kind, room)
    const seat = entity.presence()
    seat.onMessage(got)
    await seat.caughtUp()
    if (seat.state.error !== undefined) throw seat.state.error
    if (kind === 'game') entity.watch().subscribe(({ status, value }) => status === 'live' && got(value))
    return (value) => void seat.send('input', value)
  },
}
