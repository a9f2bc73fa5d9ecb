// The options of `startNode` that name a folder.
import { expect, test } from 'vitest'
import { startNode } from 'troupe'

test.each(['journal', 'data'])('%s must be a string', async (name) => {
  await expect(startNode({ [name]: { folder: 'here' } })).rejects.toMatchObject({ code: 'argument-invalid' })
})
