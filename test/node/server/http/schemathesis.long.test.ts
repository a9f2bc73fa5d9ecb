// Generates requests from the OpenAPI document with Schemathesis, and expects no server error.
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { offlineEnv, pythonBin } from '../../../support/programs.ts'
import { serveProcesses } from '../../../support/serve.ts'

const bin = pythonBin('schemathesis')
/** Set it for a longer run, which adds the boundary cases of every parameter. */
const examples = process.env['SCHEMATHESIS_EXAMPLES']

test.skipIf(bin === undefined)(
  'no generated request causes a server error',
  { timeout: 900_000 },
  async () => {
    await using service = await serveProcesses({ apps: ['test/support/shop-app.ts'] })
    const [node] = service.nodes
    const commands = await (await node.fetch('/api/v1/commands')).json()
    // A stream need not end, and a generated file name could point outside the test's folder.
    const excluded = commands
      .filter(
        ({ answers, parameters }) =>
          answers === 'stream' || Object.values(parameters).some(({ kind }) => kind === 'file'),
      )
      .map(({ name }) => `--exclude-operation-id=${name.replaceAll(' ', '_')}`)
    const document = join(service.folder, 'openapi.json')
    const api = await (await node.fetch('/api/v1/openapi.json')).json()
    // These commands measure for as long as the request says, up to a minute.
    for (const name of ['spread', 'rebalance']) {
      const { schema } = api.paths[`/api/v1/actors/${name}`].post.requestBody.content['application/json']
      schema.properties.over.maximum = 1_000
    }
    writeFileSync(document, JSON.stringify(api))
    const args = [
      'run',
      document,
      `--url=${node.url}`,
      `--header=Authorization: Bearer ${node.token}`,
      '--checks=not_a_server_error,content_type_conformance,response_schema_conformance',
      `--phases=${examples === undefined ? 'fuzzing' : 'coverage,fuzzing'}`,
      `--max-examples=${examples ?? 8}`,
      '--seed=1',
      '--suppress-health-check=all',
      '--request-timeout=60',
      '--no-shrink',
      '--no-color',
      ...excluded,
    ]
    const options = { cwd: service.folder, env: { ...offlineEnv, no_proxy: '127.0.0.1' }, maxBuffer: 2 ** 26 }
    const {
      stdout,
      stderr,
      code = 0,
    } = await promisify(execFile)(join(bin, 'schemathesis'), args, options).catch((error) => error)
    expect(code, stdout + stderr).toBe(0)
    if (examples !== undefined) console.log(stdout)
    expect(Number(/(\d+) generated/.exec(stdout)?.[1])).toBeGreaterThan(200)
  },
)
