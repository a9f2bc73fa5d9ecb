// The server's cost per delivered update, beside bare `ws`, Colyseus and Hocuspocus. CPU counts only at a pace near 100 %.
// Variables: SECONDS for the warm-up and the measurement, IDLE connections, Troupe's THREADS, and ONLY, a pattern of systems.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Workloads } from '../standalone.ts'
import type { Figure } from './load-entry.ts'

export const workloads: Workloads = {
  game: beside('game', 'colyseus', 'troupe-remote'),
  chat: beside('chat', 'colyseus'),
  editor: beside('editor', 'hocuspocus'),
  idle: beside('idle', 'colyseus'),
}

function beside(workload: string, ...others: string[]): Workloads[string] {
  return async (report) => {
    for (const peer of ['ws', ...others, 'troupe'].filter((name) =>
      new RegExp(process.env['ONLY'] ?? '').test(name),
    )) {
      using data = mkdtempDisposableSync(join(tmpdir(), 'troupe-rooms-'))
      const figures: Figure[] = []
      const load = fork(new URL('load-entry.ts', import.meta.url), [workload, peer, data.path], {
        timeout: 600_000,
        // Each client of Colyseus prints a line when its server ends.
        stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      })
      await once(
        load.on('message', (sent: Figure[]) => figures.push(...sent)),
        'close',
      )
      if (figures.length === 0) throw new Error(`${peer} did not finish`)
      for (const [metric, value, unit] of figures) report({ peer, metric, value, unit })
    }
  }
}
