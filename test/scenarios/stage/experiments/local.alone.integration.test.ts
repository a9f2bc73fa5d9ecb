// The same experiment on real processes in network namespaces.
import { expect, test } from 'vitest'
import { playScenario } from 'troupe/testing'
import { Namespaces } from '../../../../scenarios/chaos/hosts/namespaces.ts'

const lack = await Namespaces.unavailableReason()

test.skipIf(lack !== undefined)("moves a scenario's actor, and cuts its host off", async () => {
  const { isKept, lines } = await playScenario(new URL('till.ts', import.meta.url).pathname, {
    mode: 'local',
  })
  const [, outageMs] = /isolate on n\d has ended; .*: (\d+) ms/.exec(lines.at(-1).text)
  expect([isKept, Number(outageMs) > 500]).toEqual([true, true])
})
