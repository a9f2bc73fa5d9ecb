import { expect, test } from 'vitest'
import { confineLaptops } from '../../../actors/academy/service/confinement.ts'

test('laptops are confined by default', () => {
  const messageFilters = Object.assign(new Map(), { open() {} })
  confineLaptops({ config: {}, cluster: { messageFilters }, upkeep() {} })
  expect(messageFilters.get('academy')({ kind: 'local', path: 'grades', message: 'read' })).toBe(false)
})
