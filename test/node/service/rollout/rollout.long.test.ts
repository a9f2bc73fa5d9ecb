// Behind nginx, a release, its rollback and scaling from three nodes to five and back fail no request.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { postgresBin } from '../../../support/postgres.ts'
import { debianProgram, freePort } from '../../../support/programs.ts'
import { isReady, openFleet, request } from './fleet.ts'

/** It never repeats a POST that a node has received. A node is listed once it is ready, as an orchestrator would do. */
function nginxConfig(folder, port, nodes) {
  const servers = nodes.map(({ url }) => `server ${new URL(url).host} max_fails=0;`)
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${folder};`,
  )
  return `daemon off; pid ${folder}/nginx.pid; error_log ${folder}/nginx.log; events {}
    http { access_log off; keepalive_timeout 0; ${temporary.join(' ')}
      upstream nodes { ${servers.join(' ')} }
      map $http_upgrade $connection_upgrade { default upgrade; '' close; }
      server { listen 127.0.0.1:${port}; location / {
        proxy_pass http://nodes; proxy_http_version 1.1; proxy_buffering off; proxy_set_header Host $http_host;
        proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_upgrade; } } }`
}

/** Ovens of one shard, which therefore is never idle. */
const neighbours = Array.from({ length: 9_999 }, (_, index) => `oven/n${index}`).filter(
  (path) => shardOf(path) === shardOf('oven/n0'),
)

test.for(['replicas', 'PostgreSQL'])(
  'no request fails on %s',
  { timeout: 1_200_000 },
  async (store, context) => {
    const program = debianProgram('nginx', ['nginx-light'])
    context.skip(program === undefined, 'nginx is not installed')
    context.skip(store === 'PostgreSQL' && postgresBin() === undefined, 'PostgreSQL is not installed')
    await using fleet = await openFleet(store, 5)
    context.onTestFailed(() => console.error(fleet.nodes.map(({ log }) => log).join('\n')))
    const [port, file] = [await freePort(), join(fleet.folder, 'nginx.conf')]
    const url = `http://127.0.0.1:${port}`
    const running = () => fleet.nodes.filter(({ child }) => child?.exitCode === null)
    const configure = () => writeFileSync(file, nginxConfig(join(fleet.folder, 'nginx'), port, running()))
    for (const index of [0, 1, 2]) await fleet.start(index)
    mkdirSync(join(fleet.folder, 'nginx'))
    configure()
    const nginx = fleet.run(program, ['-c', file])
    await using _ = { [Symbol.asyncDispose]: () => (nginx.child.kill('SIGTERM'), nginx.closed) }
    await expect.poll(() => isReady({ url }), { timeout: 20_000 }).toBe(true)

    const clients = Array.from({ length: 6 }, () => fleet.client(url))
    const watches = clients.map((client, index) => client.entity('card', `socket${index}`).watch())
    const [failures, shortMs, all, stamps] = [[], [], [], clients.map(() => 0)]
    const seats = clients.map((client) => client.entity('table', 'round').presence())
    const [said, heard] = [seats.map(() => []), seats.map(() => [])]
    for (const [index, seat] of seats.entries()) seat.onMessage((text) => heard[index].push(text))
    await Promise.all(seats.map((seat) => seat.caughtUp()))
    const state = { doing: 'start', orders: 0 }
    using load = new DisposableStack()
    const offer = (name, everyMs, send) => {
      let count = 0
      const attempt = async () => {
        const [sinceMs, { doing }] = [performance.now(), state]
        await send(count++).catch(({ message }) => failures.push(`${doing}, ${name}: ${message}`))
        if (!/slow ask|room/.test(name)) shortMs.push(performance.now() - sinceMs)
      }
      load.use(setInterval(() => all.push(attempt()), everyMs))
    }
    const ask = (body) => request(`${url}/api/v1/actors/ask`, body)
    offer('HTTP ask', 50, (n) => ask({ path: `card/http${n % 50}`, message: 'stamp' }))
    offer('command', 100, (n) => request(`${url}/api/v1/commands/visit`, { key: `visitor${n % 20}` }))
    offer('page', 100, async () => request(url + (await request(url))))
    offer('workflow', 1_000, () => ask({ path: `order/o${state.orders++}`, message: 'start' }))
    offer('slow ask', 5_000, (n) =>
      ask({ path: `oven/o${n}`, message: 'bake', payload: 15_000, timeout: 50_000 }),
    )
    offer('overlapping slow ask', 6_000, (n) =>
      ask({ path: neighbours[n % neighbours.length], message: 'bake', payload: 15_000, timeout: 50_000 }),
    )
    offer('message to a room', 100, async (n) => {
      said[n % 6].push([n % 6, n])
      expect(seats[n % 6].send('say', [n % 6, n])).toBe(true)
    })
    offer('socket ask', 20, async (n) => {
      const expected = ++stamps[n % 6]
      expect(await clients[n % 6].entity('card', `socket${n % 6}`).ask('stamp')).toBe(expected)
    })

    const change = async (verb, index, release?) => {
      state.doing = `${verb} n${index} ${release ?? ''}`
      await fleet[verb](index, release)
      configure()
      nginx.child.kill('SIGHUP')
      await sleep(500)
    }
    for (const release of [2, 1])
      for (const index of [0, 1, 2]) for (const verb of ['stop', 'start']) await change(verb, index, release)
    for (const verb of ['start', 'stop']) for (const index of [3, 4]) await change(verb, index)
    while (all.length < 10_000) await sleep(500)
    load.dispose()
    await Promise.all(all)

    const p99Ms = shortMs.toSorted((a, b) => a - b)[Math.floor(0.99 * shortMs.length)]
    await context.annotate(`${failures.length} of ${all.length} requests failed; p99 ${Math.round(p99Ms)} ms`)
    expect(failures).toEqual([])
    await expect.poll(() => watches.map((watch) => watch.state.value), { timeout: 20_000 }).toEqual(stamps)
    const bySender = (texts) => seats.map((_seat, index) => texts.filter(([sender]) => sender === index))
    await expect.poll(() => heard.map(bySender), { timeout: 20_000 }).toEqual(seats.map(() => said))
    const steps = () => readFileSync(join(fleet.folder, 'steps'), 'utf8').trim().split('\n')
    await expect.poll(() => new Set(steps()).size, { timeout: 60_000 }).toBe(3 * state.orders)
    expect(steps()).toHaveLength(3 * state.orders)
  },
)
