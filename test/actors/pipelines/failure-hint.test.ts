// The advice for errors that a connector does not handle.
import { expect, test } from 'vitest'
import { resolveEndpoint, withDriver } from '../../../actors/pipelines/execution/endpoint.ts'
import { project } from './fixtures.ts'

test('says how to install a package that is missing', async () => {
  const source = await resolveEndpoint({ path: 'a.csv' }, 'read', { environment: project().environment })
  const name = 'absent-package'
  await expect(withDriver(source, new AbortController().signal, () => import(name))).rejects.toMatchObject({
    hint: expect.stringMatching(/absent-package.*--include=optional/),
  })
})
