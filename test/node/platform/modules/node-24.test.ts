import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

test('encodes keys and bytes alike without the Uint8Array methods that Node.js 24 lacks', () => {
  const root = new URL('../../../../', import.meta.url).href
  const script = `
    const { entityPath, decodeKey } = await import('${root}runtime/contracts/entity-key.ts')
    const { toExactJson, fromExactJson } = await import('${root}transports/codec/exact-json.ts')
    const { sortKey } = await import('${root}node/features/queries/plan/sort-key.ts')
    const paths = ['acme/x', '', 'ÿ?'.repeat(50) + 'a'].map((key) => entityPath({ name: 'e' }, key))
    const json = toExactJson(Uint8Array.of(1, 255, 254).subarray(1))
    console.log(paths, paths.map((path) => decodeKey(path.slice(2))), json, fromExactJson(json), sortKey(-300n))`
  const run = (prelude: string) =>
    execFileSync(process.execPath, ['--input-type=module', '-e', prelude + script], { encoding: 'utf8' })
  const removal = `for (const name of ['Hex', 'Base64']) {
    delete Uint8Array['from' + name]
    delete Uint8Array.prototype['to' + name]
  }`
  expect(run(removal)).toBe(run(''))
})
