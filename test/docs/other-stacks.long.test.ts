// Runs the manual's files for Next.js, Better Auth, Vue, Svelte, Python and PostgreSQL with those programs. It needs a build.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { defineApp, defineEntity } from 'troupe'
import { fetchClient } from 'troupe/client'
import { runPipelineFile } from 'troupe/pipelines'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { root } from '../../scripts/source-tree.ts'
import { app } from '../node/client/notes-app.ts'
import { hasChromium, launchChromium } from '../support/browser.ts'
import { postgresBin, startPostgres } from '../support/postgres.ts'
import { serveInProcess } from '../support/serve.ts'

const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-stacks-'))
const env = {
  ...process.env,
  NODE_ENV: 'production',
  NODE_OPTIONS: '',
  NEXT_TELEMETRY_DISABLED: '1',
  BETTER_AUTH_TELEMETRY: '0',
}
const options = { cwd: folder.path, env }
const run = async (program, ...args) => (await promisify(execFile)(program, args, options)).stdout.trim()

function write(name, text) {
  mkdirSync(dirname(join(folder.path, name)), { recursive: true })
  writeFileSync(join(folder.path, name), text)
}

async function freePort() {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return server.address().port
}

/** Returns the last line that the script prints. */
async function withService(script) {
  write(
    'script.mjs',
    `import { startService } from 'troupe'
    import { connect, fetchClient } from 'troupe/client'
    import { app } from './troupe-app.ts'
    const service = await startService({ apps: [app], temporary: true, threads: 0, http: { listen: '127.0.0.1:0' } })
    ${script}
    process.exit()`,
  )
  return (await run(process.execPath, 'script.mjs')).split('\n').at(-1)
}

beforeAll(async () => {
  for (const page of [
    'integrate/embedding',
    'recipes/better-auth',
    'recipes/vue-and-svelte',
    'recipes/python-worker',
    'recipes/own-tables',
  ])
    for (const [, name, code] of readFileSync(`${root}/docs/${page}.md`, 'utf8').matchAll(
      /^(?:\/\/|#) ([\w/-]+\.\w+)\n(.*?)```/gms,
    ))
      write(name, code)
  write('troupe-app.ts', readFileSync(`${root}/test/node/client/notes-app.ts`))
  write('package.json', '{ "type": "module" }')
  const archive = (await run('npm', 'pack', '--silent', '--ignore-scripts', root)).split('\n').at(-1)
  const packages =
    'next@16 react@19 react-dom@19 typescript@5 @types/react@19 @types/node zod@4 better-auth@1 vue@3 svelte@5'
  await run('npm', 'install', '--no-audit', '--legacy-peer-deps', `./${archive}`, ...packages.split(' '))
}, 600_000)
afterAll(() => folder.remove())

test.skipIf(!hasChromium)(
  'a Next.js page renders, changes and follows the notes of its user only',
  async () => {
    const port = await freePort()
    const origin = `http://127.0.0.1:${port}`
    await using service = await serveInProcess({ apps: [app], http: { corsOrigins: [origin] } })
    env.NEXT_PUBLIC_TROUPE_URL = service.url
    write(
      'app/layout.tsx',
      'export default ({ children }: { children: React.ReactNode }) => <html><body>{children}</body></html>',
    )
    write(
      'tsconfig.json',
      '{ "compilerOptions": { "strict": true, "target": "esnext", "moduleResolution": "bundler" }, "include": ["app"] }',
    )
    const next = 'node_modules/next/dist/bin/next'
    await run(process.execPath, next, 'build')
    using server = spawn(process.execPath, [next, 'start', '-H', '127.0.0.1', '-p', String(port)], {
      ...options,
      stdio: 'ignore',
    })
    await vi.waitFor(() => fetch(`${origin}/none`), 60_000)
    expect(server.exitCode).toBeNull()
    const board = fetchClient(service.url, { token: 'ada' }).entity('board', 'ada')
    await board.ask('add', 'tea')
    await using browser = await launchChromium()
    const page = await browser.newPage()
    await page.request.post(`${service.url}/api/v1/session`, { data: { token: 'ada' } })
    expect(await (await page.goto(origin)).text()).toContain('<p>tea</p>')
    await board.ask('add', 'milk')
    await page.getByText('tea, milk').waitFor()
    async function add(key) {
      await page.getByLabel('Board').fill(key)
      await page.getByLabel('Note').fill('bread')
      const [response] = await Promise.all([
        page.waitForResponse(`${origin}/`),
        page.getByText('Add').click(),
      ])
      return response.status()
    }
    expect(await add('ada')).toBe(200)
    await page.getByText('tea, milk, bread').waitFor()
    await page.reload()
    expect(await add('bob')).toBe(500)
    expect(await fetchClient(service.url, { token: 'bob' }).call('my notes')).toEqual([])
  },
)

test('Vue and Svelte follow a view', async () => {
  const printed = await withService(`import { useLive } from './vue-live.ts'
    import { liveStore } from './svelte-live.ts'
    import { watch } from 'vue'
    const board = connect(service.url, { token: 'ada' }).entity('board', 'ada')
    const followers = [(show) => watch(useLive(() => board.watch()), show), liveStore(() => board.watch()).subscribe]
    const seen = followers.map((follow) => new Promise((resolve) => follow(({ value }) => value?.notes[0] && resolve(value.notes))))
    await board.ask('add', 'tea')
    console.log(String(await Promise.all(seen)))`)
  expect(printed).toBe('tea,tea')
})

test('Better Auth admits a verified user until the password is reset', async () => {
  const printed = await withService(`import { serveWithLogin } from './login.ts'
    import { memoryAdapter } from 'better-auth/adapters/memory'
    const [port, links] = [${await freePort()}, []]
    const baseURL = 'http://127.0.0.1:' + port
    const database = memoryAdapter({ user: [], session: [], account: [], verification: [] })
    serveWithLogin(service, { baseURL, database, secret: crypto.randomUUID() }, async (_, link) => links.push(link)).listen(port, '127.0.0.1')
    const user = { name: 'Ada', email: 'ada@example.com', password: 'a long password' }
    const post = (route, body = user) => fetch(baseURL + '/api/auth/' + route, { method: 'POST', headers: { origin: baseURL, 'content-type': 'application/json' }, body: JSON.stringify(body) })
    const signIn = async () => (await post('sign-in/email')).headers.get('set-cookie')?.split(';')[0]
    const attempt = (cookie) => fetchClient(baseURL + '/troupe', { cookie }).read('my notes').then(() => 'ok', ({ code }) => code)
    await post('sign-up/email')
    const unverified = await attempt(await signIn())
    await fetch(links[0])
    const cookie = await signIn()
    const verified = await attempt(cookie)
    await post('request-password-reset')
    await post('reset-password', { newPassword: 'another password', token: new URL(links.at(-1)).pathname.split('/').at(-1) })
    console.log(unverified, verified, await attempt(cookie))`)
  expect(printed).toBe('auth-required ok auth-required')
})

test('a Python worker that starts late performs a step', async () => {
  const port = await freePort()
  env.WORKER_URL = `http://127.0.0.1:${port}`
  const printed = await withService(`import { scoring } from './scoring.ts'
    import { spawn } from 'node:child_process'
    const job = service.node.entity(scoring, 'a')
    await job.ask('start', 'three short words')
    const worker = spawn('python3', ['worker.py', '${port}'])
    console.log(JSON.stringify((await job.ask('ended', undefined, { timeoutMs: 60_000 }).finally(() => worker.kill())).result))`)
  expect(printed).toBe('{"words":3}')
})

test.skipIf(postgresBin() === undefined)(
  'an outbox reaches the entities once, and they reach a table',
  async () => {
    await using database = await startPostgres()
    const order = defineEntity('order', {
      state: () => ({ total: 0 }),
      on: { add: ({ state }, { price }: { price: number }) => (state.total += price) },
    })
    await using service = await serveInProcess({
      apps: [defineApp({ name: 'shop', entities: [order] })],
    })
    for (const [name, value] of Object.entries({
      SHOP_URL: service.url,
      SHOP_TOKEN: service.token,
      DATABASE_URL: database.url,
    }))
      vi.stubEnv(name, value)
    await database.query('CREATE TABLE outbox (id serial PRIMARY KEY, order_key text, price float8)')
    for (const price of [10, 2.5, 4]) {
      await database.query(`DELETE FROM outbox; INSERT INTO outbox (order_key, price) VALUES ('a', ${price})`)
      for (const name of ['outbox', 'orders'])
        expect((await runPipelineFile(`${folder.path}/${name}.yaml`)).fault).toBeUndefined()
    }
    expect(await database.query('SELECT _key, total FROM orders')).toEqual([{ _key: 'a', total: '16.50' }])
  },
)
