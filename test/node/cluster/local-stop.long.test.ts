// A local node is not killed while it waits for a request in progress.
import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LocalProcess } from '../../../node/cluster/local/local-process.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { eventually } from '../../support/readiness.ts'

test('a local node exits by itself after the longest wait for a request', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-local-stop-'))
  const [app, data, started] = ['app.ts', 'data', 'started'].map((name) => join(folder.path, name))
  writeFileSync(
    app,
    `import { writeFileSync } from 'node:fs'
import { defineApp } from 'troupe'
const hang = () => new Promise(() => writeFileSync(${JSON.stringify(started)}, ''))
export const app = defineApp({ name: 'slow', routes: (http) => http.get('/hang', { config: { role: 'public' } }, hang) })`,
  )
  const words = ['serve', `--app=${app}`, `--data=${data}`, '--http=127.0.0.1:0', '--threads=0']
  const node = new LocalProcess({ name: 'a', words, clock: new SystemClock(), heard() {}, ended() {} })
  await using _ = { [Symbol.asyncDispose]: () => node.kill() }
  await node.up()
  const { url } = JSON.parse(readFileSync(join(data, 'service.json'), 'utf8'))
  const request = fetch(`${url}/hang`).catch(() => undefined)
  await eventually(() => expect(existsSync(started)).toBe(true))
  await node.stop()
  await request
  expect(node.end).toBe('code 0')
})
