// Runs before every test file. Seeds the property tests, so that a failure repeats.
import { configureGlobal } from 'fast-check'

configureGlobal({ seed: Number(process.env['TEST_SEED'] ?? 1) })
