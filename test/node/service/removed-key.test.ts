import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadConfiguration } from '../../../node/service/configuration.ts'
import { temporaryFolder } from '../../actors/ledger/support.ts'

test('a configuration file with the key "compatibility" is refused with the edit', async () => {
  const config = join(temporaryFolder(), 'troupe.yaml')
  writeFileSync(config, 'compatibility: 0.8')
  await expect(loadConfiguration({ config }, {})).rejects.toMatchObject({
    code: 'config-invalid',
    message: expect.stringContaining('remove it'),
  })
})
