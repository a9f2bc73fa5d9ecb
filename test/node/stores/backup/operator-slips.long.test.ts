// More orders of an operator's slips, and the same sequence against SeaweedFS.
import { onTestFinished, test, vi } from 'vitest'
import { servers } from '../../../actors/pipelines/servers.ts'
import { playSlips } from './operator-slips.ts'
import { openSite } from './site.ts'

const firstSeed = Number(process.env['TEST_SEED'] ?? 100)
const seeds = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 8) }, (_, index) => firstSeed + index)

test.each(seeds)('restores are right or refused, with seed %i', (seed) => playSlips(openSite(), seed, 2))

test('restores from SeaweedFS are right or refused', { timeout: 600_000 }, async ({ skip }) => {
  const s3 = await servers.s3()
  if (s3 === undefined) return skip('SeaweedFS cannot be installed')
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await s3[Symbol.asyncDispose]()
  }, 60_000)
  const { endpoint, accessKeyId, secretAccessKey } = s3.connection as Record<string, string>
  vi.stubEnv('AWS_ENDPOINT_URL', endpoint)
  vi.stubEnv('AWS_ACCESS_KEY_ID', accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', secretAccessKey)
  await playSlips(openSite('s3://data/slips'), firstSeed, 1)
})
