import { expect, test } from 'vitest'
import { LoginChecks } from '../../../../../node/server/http/login/login-checks.ts'
import { anonymous } from '../../../../../node/commands/framework/access.ts'
import { ManualClock } from '../../../../../scenarios/testing/manual-clock.ts'

test('operations share a check only if they have the same socket and token, until the last one ends', async () => {
  const clock = new ManualClock()
  const checked: unknown[] = []
  const checks = new LoginChecks(clock, 100, ({ token }) => {
    checked.push(token)
    return anonymous
  })
  const request = { headers: {}, socket: {} }
  const logins = [
    ...Array.from({ length: 50 }, () => ({ request, token: 'ada' })),
    { request, token: 'bob' },
    { request: { ...request }, token: 'ada' },
  ]
  let heard = 0
  const stops = logins.map((login) => checks.add(login, () => void heard++))
  await clock.advance(100)
  expect([checked.splice(0), heard]).toEqual([['ada', 'bob', 'ada'], 52])
  for (const stop of stops.splice(1)) stop()
  await clock.advance(100)
  stops[0]!()
  await clock.advance(1_000)
  expect([checked, heard]).toEqual([['ada'], 53])
})
