// A project's image starts only if its data outlasts the container, already exists, or is meant to be temporary.
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { deployFiles } from '../../../node/cli/deploy-template.ts'
import { isOnVolume, requireVolume } from '../../../node/service/volume-check.ts'

test('refuses exactly an empty or missing folder that is no volume, without a store', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-volume-'))
  for (const name of ['empty', 'used']) mkdirSync(join(folder.path, name))
  writeFileSync(join(folder.path, 'used/service.json'), '')
  const [, generated] = /TROUPE_VOLUME=(\w+)$/m.exec(deployFiles['Dockerfile']!)!
  const refused: unknown[] = []
  const places = [undefined, 'postgres://db'].flatMap((store) =>
    [false, true].map((is) => [store, is] as const),
  )
  for (const name of ['missing', 'empty', 'used'])
    for (const TROUPE_VOLUME of [generated, 'none', undefined])
      for (const [store, isVolume] of places)
        try {
          requireVolume({ data: join(folder.path, name), store }, { TROUPE_VOLUME }, () => isVolume)
        } catch (fault: any) {
          refused.push([name, TROUPE_VOLUME, store, isVolume, fault.code])
        }
  expect(refused).toEqual(
    ['missing', 'empty'].map((name) => [name, 'required', undefined, false, 'config-invalid']),
  )
})

test.skipIf(process.platform !== 'linux')(
  'judges a missing folder by the mount that it would be made in',
  () => {
    expect([isOnVolume('/troupe-missing/data'), isOnVolume('/proc/troupe-missing')]).toEqual([false, true])
  },
)
