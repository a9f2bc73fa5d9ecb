// A connector's library never blocks an install, and its version is checked when it loads.
import { expect, test } from 'vitest'
import {
  checkVersion,
  installedVersion,
  libraryVersions,
} from '../../../actors/pipelines/data/library-versions.ts'
import manifest from '../../../package.json' with { type: 'json' }
import type { Library } from '../../../actors/pipelines/data/library-versions.ts'

test('every peer dependency is optional, and accepts any version', () => {
  for (const [name, range] of Object.entries(manifest.peerDependencies))
    expect([name, range, manifest.peerDependenciesMeta[name]]).toEqual([name, '*', { optional: true }])
})

test.each(Object.keys(libraryVersions) as Library[])('names the version of %s that the tests use', (name) => {
  expect(libraryVersions[name].tested).toBe(manifest.devDependencies[name].replace(/^\^?/, '^'))
  expect(installedVersion(name)).toMatch(/^\d+\./)
  expect(checkVersion(name, installedVersion(name))).toBeUndefined()
})

test('warns of an untested version, and refuses one that cannot work', () => {
  for (const version of ['3.14.0', '3.9.0', '4.0.0'])
    expect(checkVersion('mysql2', version)).toMatch(/npm install mysql2@3$/)
  expect(checkVersion('mysql2', '3.100.0')).toBeUndefined()
  expect(checkVersion('@duckdb/node-api', '2.0.1-r.2')).toBeUndefined()
  expect(() => checkVersion('@duckdb/node-api', '1.5.6-r.1')).toThrow('needs @duckdb/node-api 2 or newer')
  expect(() => checkVersion('mqtt', '4.3.8')).toThrow(
    expect.objectContaining({ code: 'library-missing', hint: 'Run: npm install mqtt@5' }),
  )
})
