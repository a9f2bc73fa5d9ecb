import { expect, test } from 'vitest'
import { startService } from 'troupe'

test('a service does not start without a place for its writes', async () => {
  await expect(startService({ threads: 0, http: { listen: '127.0.0.1:0' } })).rejects.toMatchObject({
    code: 'config-invalid',
    hint: expect.stringMatching(/data:.*temporary: true/),
  })
})
