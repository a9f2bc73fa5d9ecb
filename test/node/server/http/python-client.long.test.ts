import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { pythonBin } from '../../../support/programs.ts'
import { scratchProject } from '../../../support/project.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { app } from './shop-api-app.ts'
import { app as notes } from '../../client/notes-app.ts'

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

test.skipIf(bin === undefined)(
  'a generated Python client sends a date, reads a view and follows a run',
  async () => {
    await using service = await serveInProcess({ apps: [notes] })
    using project = scratchProject({
      'api.json': await (await service.fetch('/api/v1/openapi.json?builtIn=false')).text(),
      'use.py': `from troupe_client import AuthenticatedClient, models
from troupe_client.api.actors import view_entity
from troupe_client.api.board import ask_board_plan
from troupe_client.api.double import ask_double_start, ask_double_ended
client = AuthenticatedClient("${service.url}", "ada")
body = models.AskBoardPlanBody.from_dict({"key": "ada", "payload": {"due": "2027-01-05T10:00:00+01:00"}})
ask_board_plan.sync(client=client, body=body)
print(body.payload.due.year, view_entity.sync(client=client, body=models.ViewEntityBody("board", "ada")).value["due"]["$date"])
ask_double_start.sync(client=client, body=models.AskDoubleStartBody(key="a", payload=21))
print(ask_double_ended.sync(client=client, body=models.AskDoubleEndedBody(key="a")).reply["result"])`,
    })
    const run = (program, ...args) =>
      promisify(execFile)(program, args, { cwd: project.folder, env: { PATH: `${bin}:/bin` } })
    await run('openapi-python-client', 'generate', '--path=api.json', '--meta=none', '--fail-on-warning')
    expect((await run('python', 'use.py')).stdout).toBe('2027 2027-01-05T09:00:00.000Z\n42\n')
  },
)
