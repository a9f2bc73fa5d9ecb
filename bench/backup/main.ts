// What a continuous backup to a folder, its check and a scrub that never rests cost a service's writes.
import { randomBytes } from 'node:crypto'
import { globSync, mkdtempDisposableSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity, startService } from 'troupe'
import type { Recovery } from '../../node/service/recovery/recovery.ts'
import type { Workloads } from '../standalone.ts'

const seconds = Number(process.env['BENCH_SECONDS'] ?? 22)
const runs = Number(process.env['BENCH_RUNS'] ?? 3)

const diary = defineEntity('diary', {
  state: () => ({ count: 0 }),
  events: { noted: (state, _text: string) => void state.count++ },
  on: { note: (self, text: string) => self.persist('noted', text) },
})

async function measure(isProtected: boolean, ms: number): Promise<{ rate: number; bytes: number }> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
  const [to, passphraseFile] = [join(folder.path, 'bucket'), join(folder.path, 'passphrase')]
  writeFileSync(passphraseFile, randomBytes(20).toString('hex'), { mode: 0o600 })
  await using service = await startService({
    apps: [defineApp({ name: 'diaries', entities: [diary] })],
    data: join(folder.path, 'data'),
    threads: 0,
    http: { listen: '127.0.0.1:0' },
    backup: isProtected ? { to, passphraseFile } : undefined,
  })
  const app = service.node.apps.get<unknown, Recovery>('service')
  const { backup, scrubber } = app.state
  await backup?.cut()
  if (isProtected) app.every(100, 'scrub', () => scrubber?.pass())
  let writes = 0
  const startMs = performance.now()
  const write = async (_: unknown, index: number): Promise<void> => {
    const entity = service.node.entity(diary, `d${index}`)
    for (; performance.now() < startMs + ms; writes++) await entity.ask('note', crypto.randomUUID())
  }
  await Promise.all(Array.from({ length: 256 }, write))
  // The last bytes count too, and so does reading all of them back.
  await backup?.cut()
  await backup?.check()
  const rate = (1_000 * writes) / (performance.now() - startMs)
  await service.stop()
  return {
    rate,
    bytes: globSync(`${to}/data/*/*`).reduce((sum, file) => sum + statSync(file).size, 0) / writes,
  }
}

export const workloads: Workloads = {
  async cost(report) {
    await measure(false, 2_000)
    const sums = { plain: 0, rate: 0, bytes: 0 }
    for (let run = 0; run < runs; run++) {
      sums.plain += (await measure(false, seconds * 1_000)).rate
      const { rate, bytes } = await measure(true, seconds * 1_000)
      sums.rate += rate
      sums.bytes += bytes
    }
    const peer = 'backup, check and scrub'
    report({ peer: 'neither', metric: 'writes', value: sums.plain / runs, unit: '/s', runs })
    report({ peer, metric: 'writes', value: sums.rate / runs, unit: '/s', runs })
    report({ peer, metric: 'throughput lost', value: 100 * (1 - sums.rate / sums.plain), unit: '%', runs })
    report({ peer, metric: 'shipped per write', value: sums.bytes / runs, unit: 'B', runs })
  },
}
