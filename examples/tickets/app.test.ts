import { test } from 'node:test'
import { simulateApp } from 'troupe/testing'
import { app } from './app.ts'
import { shopping } from './simulation.ts'

// `troupe chaos run --app app.test.ts` imports these, and runs the same test on real processes.
export { app, shopping }

if (import.meta.main)
  await test('the seats and the money add up through failures', () =>
    simulateApp(app, { ...shopping, badRelease: true, seeds: Number(process.env['SEEDS'] ?? 20) }))
