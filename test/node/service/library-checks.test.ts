import { expect, test } from 'vitest'
import { libraryChecks } from '../../../node/service/doctor/library-checks.ts'

test('warns of an omitted default library, and says how to install one that is needed only on demand', () => {
  const manifest = {
    optionalDependencies: { yaml: '^2', 'absent-default': '^1' },
    peerDependencies: { vite: '*', 'mqtt-absent': '*' },
    devDependencies: { 'mqtt-absent': '^5' },
  }
  expect(libraryChecks(manifest)).toMatchObject([
    { level: 'warning', message: expect.stringMatching(/: absent-default$/) },
    { level: 'ok', message: 'not installed, needed only for MQTT: npm install "mqtt-absent@^5"' },
  ])
})

test("reads the package's own lists", () => {
  expect(JSON.stringify(libraryChecks(undefined, () => false))).toMatch(
    /marked.*Kafka: npm install .*kafkajs/,
  )
})
