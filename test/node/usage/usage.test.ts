// Tests ordinary inputs and environments: unusual keys, files saved by other programs, addresses and Node.js flags.
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { envelope } from '../../../node/commands/framework/format/envelope.ts'
import { SystemDisk } from '../../../node/platform/system/system-disk.ts'
import { heapBudgetMiB } from '../../../node/platform/memory/worker-limits.ts'
import { checkCryptography } from '../../../transports/libp2p/identity/keys.ts'
import { dialAddress } from '../../../transports/libp2p/node-address.ts'
import { note, tool } from './actors.ts'

const actors = new URL('actors.ts', import.meta.url).href
const oddKeys = '{"__proto__":{"isAdmin":true},"constructor":"a team","list":[{"prototype":1}]}'
const scratch = () => mkdtempDisposableSync(join(tmpdir(), 'troupe-usage-'))
const runNode = (...args) => promisify(execFile)(process.execPath, ['--conditions=troupe-source', ...args])

test('any object key and the code of an error cross threads', async () => {
  await using node = await startTestNode({ threads: 1, load: [actors] })
  const ref = await node.spawn(tool, { place: { thread: 1 } })
  const echoed = await ref.ask('echo', JSON.parse(oddKeys))
  expect(JSON.stringify(echoed)).toBe(oddKeys)
  expect(echoed.isAdmin).toBeUndefined()
  await expect(ref.ask('fail', 'CARD_DECLINED')).rejects.toMatchObject({ cause: { code: 'CARD_DECLINED' } })
})

test('an export with any keys imports after an editor added a BOM, CRLF and a blank line and cut the last newline', async () => {
  using folder = scratch()
  const [from, to, file] = ['from', 'to', 'export'].map((name) => join(folder.path, name))
  const first = await startNode({ journal: from })
  await (await first.spawn(note, 'note')).ask('set', JSON.parse(oddKeys))
  await first.stop()
  await runNode('troupe.ts', 'journal', 'export', from, file)
  writeFileSync(file, `\uFEFF\n${readFileSync(file, 'utf8').trimEnd()}`.replaceAll('\n', '\r\n'))
  await runNode('troupe.ts', 'journal', 'import', to, file)
  await using second = await startNode({ journal: to })
  expect(JSON.stringify(await (await second.spawn(note, 'note')).ask('get'))).toBe(oddKeys)
})

test('text files are read as UTF-8 or UTF-16, and another encoding is refused', async () => {
  using folder = scratch()
  const read = (bytes) => {
    writeFileSync(join(folder.path, 'text'), bytes)
    return new SystemDisk().read(join(folder.path, 'text'), 100)
  }
  expect(await read('\uFEFFGrüße')).toBe('Grüße')
  expect(await read(Buffer.from('\uFEFFGrüße', 'utf16le'))).toBe('Grüße')
  expect(await read(Buffer.from('\uFEFFGrüße', 'utf16le').swap16())).toBe('Grüße')
  await expect(read(Buffer.from('Grüße', 'latin1'))).rejects.toThrow('encoding is not UTF-8')
})

test('JSON output escapes terminal controls without changing the value', () => {
  const data = '\u009B31m\u202E\u007F'
  expect(envelope('state', 0, { data })).toMatch(/^[ -~]+$/)
  expect(JSON.parse(envelope('state', 0, { data })).data).toBe(data)
})

test.each([
  ['127.0.0.1:4001', '/ip4/127.0.0.1/tcp/4001'],
  ['localhost:4001', '/ip4/127.0.0.1/tcp/4001'],
  ['[::1]:4001', '/ip6/::1/tcp/4001'],
  ['node-1.example:4001', '/dns/node-1.example/tcp/4001'],
])('%s is an address', (text, multiaddr) => {
  expect(String(dialAddress(text, undefined))).toBe(multiaddr)
})

test('a node with several stuck actors stops after one shutdown timeout', async () => {
  const node = await startTestNode()
  for (let i = 0; i < 8; i++) (await node.spawn(tool, { shutdownMs: 1_000 })).tell('hang')
  await node.clock.advance(1)
  let isStopped = false
  node.runtime.stop().then(() => (isStopped = true))
  await node.clock.advance(999)
  expect(isStopped).toBe(false)
  await node.clock.advance(2)
  expect(isStopped).toBe(true)
})

test('a leaking worker is replaced under --max-old-space-size and --input-type', async () => {
  const program = `import { startNode } from 'troupe'
    import { tool } from '${actors}'
    await using node = await startNode({ threads: 1, threadStallMs: 50000, load: ['${actors}'] })
    const ref = await node.spawn(tool, { place: { thread: 1 } })
    try { for (;;) await ref.ask('grow', undefined, { timeoutMs: 50000 }) } catch (fault) { console.log(fault.code) }`
  const { stdout } = await runNode('--max-old-space-size=128', '--input-type=module', '-e', program)
  expect(stdout).toBe('thread-lost\n')
})

test('all heaps together get half of a small container, and more of a large one', () => {
  expect([heapBudgetMiB(512), heapBudgetMiB(4_096)]).toEqual([256, 2_816])
})

test('a Node.js without post-quantum cryptography is refused, naming the version needed', () => {
  const refusal = expect.objectContaining({
    code: 'nodejs-unsupported',
    hint: expect.stringContaining('24.7'),
  })
  expect(() => checkCryptography({ node: '24.4.0', openssl: '3.5.1' })).toThrow(refusal)
  expect(() => checkCryptography({ node: '24.21.0', openssl: '3.0.16' })).toThrow(refusal)
  expect(() => checkCryptography({ node: '24.21.0', openssl: '3.5.4' })).not.toThrow()
})
