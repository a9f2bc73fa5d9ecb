import { expect, test } from 'vitest'
import config from '../../vitest.config.ts'

test('test files that run at the same time do not share a process, and so no sockets', () => {
  const tiers = config.test.projects.map((project) => ({ ...config.test, ...project.test }))
  const sharing = tiers.filter(({ pool, maxWorkers }) => pool !== 'forks' && maxWorkers !== 1)
  expect(tiers.map(({ name }) => name)).toContain('integration')
  expect(sharing.map(({ name }) => name)).toEqual([])
})
