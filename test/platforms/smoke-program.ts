// Exercises what differs between operating systems. Run it in a folder in which the packed package is installed.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, globSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'

const troupe = resolve('node_modules/troupe/dist/troupe.js')
const readJson = (file: string) => JSON.parse(readFileSync(file, 'utf8'))

async function serve(data: string, ...options: string[]) {
  const words = ['serve', '--app', './app.ts', '--data', data, '--http', '127.0.0.1:0', ...options]
  const child = spawn(process.execPath, [troupe, ...words], { stdio: ['ignore', 'pipe', 'inherit'] })
  process.on('exit', () => child.kill('SIGKILL'))
  const exited = once(child, 'exit')
  await Promise.race([once(child.stdout, 'data'), exited])
  assert.equal(child.exitCode, null, 'the service did not start')
  const { url, token } = readJson(`${data}/service.json`)
  async function post(route: string, body: object) {
    const headers = { authorization: `Bearer ${token}` }
    const response = await fetch(`${url}/api/v1/${route}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    })
    const text = await response.text()
    assert.ok(response.ok, text)
    return JSON.parse(text)
  }
  const add = async (key: string, payload: string) =>
    (await post('actors/ask/diary/add', { key, payload, timeout: 60_000 })).reply
  async function kill() {
    child.kill('SIGKILL')
    await exited
  }
  return { post, add, kill, exited }
}

writeFileSync('tsconfig.json', '{ "compilerOptions": { "paths": { "@/*": ["./*"] } } }')
writeFileSync('names.ts', 'export enum Name { Diary = "diary" }\r\nexport type Line = string\r\n')
writeFileSync(
  'app.ts',
  `import { writeFileSync } from 'node:fs'
  import { defineApp, defineEntity } from 'troupe'
  import { Line, Name } from '@/names'
  const diary = defineEntity(Name.Diary, { state: () => ({ lines: [] }), on: { add: ({ state }, line: Line) => state.lines.push(line) } })
  export const app = defineApp({ name: 'smoke', entities: [diary], stop: () => writeFileSync('drained-' + process.pid, '') })`,
)

console.log('Ordinary TypeScript runs in a worker, and a second service is refused')
const first = await serve('data', '--threads', '1')
assert.deepEqual([await first.add('ada', 'a secret'), await first.add('bob', 'tea')], [1, 1])
await assert.rejects(serve('data', '--threads', '0'), /did not start/)
await first.kill()

console.log('The folder opens after a crash, although its process ID is in use')
writeFileSync('data/journal/lock', JSON.stringify({ ...readJson('data/journal/lock'), pid: process.pid }))
const second = await serve('data', '--threads', '0')

console.log('Erasure works beside open readers')
const segments = () => globSync('data/journal/log/*')
const hasSecret = () => segments().some((file) => readFileSync(file).includes('a secret'))
assert.ok(hasSecret())
const readers = segments().map((file) => openSync(file, 'r'))
await second.post('commands/erase', { actor: 'diary/ada' })
for (const reader of readers) closeSync(reader)
assert.ok(!hasSecret())
assert.equal(await second.add('bob', 'milk'), 2)
await second.kill()

console.log('--nodes drains the remaining nodes when one ends')
const cluster = await serve('cluster', '--threads', '0', '--nodes', '3')
const { pid } = readJson('cluster/service.json')
process.kill(readJson('cluster/local-nodes/n3/service.json').pid, 'SIGKILL')
await cluster.exited
assert.deepEqual([existsSync(`drained-${pid}`), existsSync('cluster/journal/lock')], [true, false])

console.log("The template's tests pass")
execFileSync(process.execPath, [troupe, 'init', 'shop'])
execFileSync(process.execPath, ['--test'], { cwd: 'shop' })
console.log(`Passed on ${process.platform}`)
