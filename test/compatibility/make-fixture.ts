// Writes a fixture with the folders of a released version: node make-fixture.ts PACKAGE_FOLDER OUTPUT.json.br
// Run it under `faketime` in the past, so that the node certificates have expired whenever the tests run.
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { brotliCompressSync } from 'node:zlib'
import { NodeProcess } from '../node/cluster/recovery/node-process.ts'

const [released, output] = process.argv.slice(2).map((path) => resolve(path)) as [string, string]
const folder = fs.mkdtempSync(join(tmpdir(), 'troupe-fixture-'))
process.chdir(folder)
for (const name of ['dist', 'package.json']) fs.cpSync(join(released, name), name, { recursive: true })
fs.writeFileSync(
  'package.json',
  fs.readFileSync('package.json', 'utf8').replaceAll('troupe-source', 'unused'),
)
fs.symlinkSync(join(released, 'node_modules'), 'node_modules')
for (const name of ['node-entry.ts', 'list-actors.ts'])
  fs.cpSync(join(import.meta.dirname, '../node/cluster/recovery', name), name)

// Two constants are changed, and no format: the authority lasts a century, and the council takes a snapshot early.
for (const path of fs.globSync('dist/**/*.js')) {
  const code = fs
    .readFileSync(path, 'utf8')
    .replace('authorityLifeMsDefault = 31536e7', 'authorityLifeMsDefault = 31536e8')
    .replace(/compactBytes \?\? (?:4194304|compactBytesDefault)/, 'compactBytes ?? 8192')
  fs.writeFileSync(path, code)
}

const passphrase = 'a passphrase for tests only'
fs.writeFileSync('passphrase', passphrase, { mode: 0o600 })
process.env['TROUPE_PASSPHRASE_FILE'] = 'passphrase'

function troupe(...args: string[]) {
  return execFileSync(process.execPath, ['dist/troupe.js', ...args], { encoding: 'utf8' }).trim()
}

async function start(name: string, cluster?: object) {
  const node = new NodeProcess({ name, journal: `${name}/journal`, cluster }, resolve('node-entry.ts'))
  await node.call('start')
  return node
}

async function write(node: NodeProcess, roots: string[], count: (path: string) => number) {
  const acknowledged: Record<string, number[]> = {}
  let next = 0
  for (const path of [...roots, ...Array.from({ length: 20 }, (_, key) => `entity/e${key}`)]) {
    acknowledged[path] = Array.from({ length: count(path) }, () => --next)
    for (const number of acknowledged[path]) await node.call('ask', path, 'add', number)
  }
  return acknowledged
}

const alone = await start('single')
// The root's history is long enough for a snapshot.
const single = await write(alone, [await alone.call('spawn', 'root')], (path) =>
  path === 'root' ? 1_100 : 3,
)
await alone.call('stop')
await alone.kill()
troupe('journal', 'export', 'single/journal', 'single/export.ndjson')

troupe('cluster', 'init', 'unstarted/cluster')
troupe('cluster', 'init', 'a/cluster')
const nodes: NodeProcess[] = []
for (const [index, name] of ['a', 'b', 'c'].entries()) {
  if (index > 0) troupe('cluster', 'join', `${name}/cluster`, troupe('cluster', 'token', 'a/cluster'))
  nodes.push(
    await start(name, {
      folder: `${name}/cluster`,
      passphrase,
      listen: [`/ip4/127.0.0.1/tcp/${19_431 + index}`],
    }),
  )
}
await setTimeout(5_000)
const roots = await Promise.all(nodes.map((node, index) => node.call('spawn', `root-${index}`)))
const cluster = await write(nodes[0]!, roots, () => 3)
await Promise.all(nodes.map((node) => node.kill()))

const paths = fs
  .globSync('{single,unstarted,a,b,c}/**')
  .filter((path) => fs.statSync(path).isFile() && !/\/(?:lock|LOG|LOG\.old)$/.test(path))
const files = Object.fromEntries(paths.toSorted().map((path) => [path, fs.readFileSync(path, 'hex')]))
fs.writeFileSync(output, brotliCompressSync(JSON.stringify({ single, cluster, files })))
fs.rmSync(folder, { recursive: true })
