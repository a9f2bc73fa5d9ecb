import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { pythonBin } from '../../support/programs.ts'
import { scratchProject } from '../../support/project.ts'
import { serveInProcess } from '../../support/serve.ts'
import { app } from './shop-api-app.ts'

const bin = pythonBin('openapi-python-client')

test.skipIf(bin === undefined)('a generated Python client asks an entity, and retries safely', async () => {
  await using service = await serveInProcess({ apps: [app] })
  using project = scratchProject({
    'api.json': await (await service.fetch('/api/v1/openapi.json?builtIn=false')).text(),
    'use.py': `from troupe_client import Client
from troupe_client.api.cart import ask_cart_add
from troupe_client.models import AskCartAddBody, AskCartAddPayload
body = AskCartAddBody(key="ada", payload=AskCartAddPayload(article="tea"))
print([ask_cart_add.sync(client=Client("${service.url}"), body=body, idempotency_key=key).reply for key in "aab"])`,
  })
  const run = (program: string, ...args: string[]) =>
    promisify(execFile)(program, args, { cwd: project.folder, env: { PATH: `${bin}:/bin` } })
  await run('openapi-python-client', 'generate', '--path=api.json', '--meta=none', '--fail-on-warning')
  expect((await run('python', 'use.py')).stdout).toBe('[1, 1, 2]\n')
})
