// Runs before every test file. Seeds the property tests, so that a failure repeats.
import { configureGlobal } from 'fast-check'
import { vi } from 'vitest'

configureGlobal({ seed: Number(process.env['TEST_SEED'] ?? 1) })
// The previous file in this thread may have left fake timers installed.
vi.useRealTimers()
