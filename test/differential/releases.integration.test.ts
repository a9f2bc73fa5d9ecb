import { guardReleases } from './release-guard.ts'

guardReleases({ seed: Number(process.env['TEST_SEED'] ?? 1), rounds: 1 })
