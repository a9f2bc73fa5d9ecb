// A laptop that can reach only an HTTP proxy joins through nginx. Both machines are network namespaces of this test.
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { debianProgram } from '../../support/programs.ts'
import { adminToken, troupeArgs } from '../../support/serve.ts'

const patient = { timeout: 120_000, interval: 300 }
const hasNamespaces =
  spawnSync('unshare', ['--net', 'ip', 'link', 'add', 'cable', 'type', 'veth']).status === 0
const [nginx, tinyproxy, ...tools] = hasNamespaces
  ? [
      debianProgram('nginx', ['nginx-light']),
      debianProgram('tinyproxy', ['tinyproxy-bin']),
      debianProgram('curl'),
      debianProgram('openssl'),
    ]
  : []
const app = join(import.meta.dirname, 'notebook-app.ts')

async function createMachine(cwd: string, variables: object) {
  const env = {
    PATH: process.env['PATH'],
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    TROUPE_ADMIN_TOKEN: adminToken,
    ...variables,
  }
  const launch = (program, args) => {
    const child = spawn(program, args, { cwd, env })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
    const exited = once(child, 'exit')
    const kill = async () => void (await Promise.all([child.kill('SIGKILL'), exited]))
    onTestFinished(kill)
    return { child, kill, output: () => output }
  }
  const { child } = launch('unshare', ['--net', 'sh', '-c', 'ip link set lo up && echo ready && exec cat'])
  await once(child.stdout, 'data')
  const enter = [`--net=/proc/${child.pid}/ns/net`]
  const run = async (...words) =>
    (await promisify(execFile)('nsenter', [...enter, ...words], { cwd, env })).stdout
  const start = (...words) => launch('nsenter', [...enter, ...words])
  return {
    pid: child.pid,
    run,
    start,
    troupe: (line) => run(process.execPath, ...troupeArgs, ...line.split(' ')),
    async serve(name, port, flags) {
      const line = `serve --cluster ${name} --passphrase-file ${name}.key --data ${name}-data --threads 1 --http ${port} ${flags}`
      const node = start(process.execPath, ...troupeArgs, ...line.trim().split(' '), '--app', app)
      const request = (path, ...args) =>
        run(
          'curl',
          '-sS',
          '--fail-with-body',
          '-H',
          `authorization: Bearer ${adminToken}`,
          ...args,
          `127.0.0.1:${port}${path}`,
        )
      await vi
        .waitFor(() => request('/readyz'), patient)
        .catch((cause) => expect.fail(`${cause}\n${node.output()}`))
      return async (command, input = {}) =>
        JSON.parse(
          await request(`/api/v1/commands/${command}`, '-d', JSON.stringify(input)).catch(({ stdout }) =>
            expect.fail(stdout),
          ),
        )
    },
  }
}

const nginxConfig = `
daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
http {
  access_log off;
  server {
    listen 10.9.0.1:443 ssl;
    ssl_certificate site.pem; ssl_certificate_key site.key;
    location /amsterdam/ {
      proxy_pass http://127.0.0.1:7401/;
      proxy_http_version 1.1;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection upgrade;
      proxy_set_header X-Forwarded-For $remote_addr;
    }
  }
}`

test.skipIf([nginx, tinyproxy, ...tools].includes(undefined))(
  'a laptop behind an HTTP proxy joins through nginx, receives a moved actor, and outlasts a proxy restart',
  async () => {
    const folder = temporaryFolder()
    const office = await createMachine(folder, {})
    const laptop = await createMachine(folder, {
      HTTPS_PROXY: 'http://ada:secret@10.0.0.1:3128',
      NODE_EXTRA_CA_CERTS: 'site.pem',
    })
    await office.run(
      'sh',
      '-ec',
      `ip link add cable type veth peer name cable netns ${laptop.pid}
      ip address add 10.0.0.1/24 dev cable; ip link set cable up; ip address add 10.9.0.1 dev lo
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site -addext subjectAltName=IP:10.9.0.1 -keyout site.key -out site.pem`,
    )
    // The laptop's router does not exist, so its packets are dropped as by a firewall.
    await laptop.run(
      'sh',
      '-ec',
      `ip address add 10.0.0.2/24 dev cable; ip link set cable up
      ip neighbour add 10.0.0.9 lladdr 02:00:00:00:00:09 dev cable; ip route add default via 10.0.0.9`,
    )
    writeFileSync(join(folder, 'nginx.conf'), nginxConfig)
    writeFileSync(
      join(folder, 'proxy.conf'),
      'Port 3128\nListen 10.0.0.1\nConnectPort 443\nBasicAuth ada secret\n',
    )
    office.start(nginx, '-e', 'stderr', '-p', folder, '-c', 'nginx.conf')
    const startProxy = () => office.start(tinyproxy, '-d', '-c', 'proxy.conf')
    const proxy = startProxy()

    await office.troupe('cluster init amsterdam --make-passphrase amsterdam.key')
    const amsterdam = await office.serve(
      'amsterdam',
      7401,
      '--behind-proxy --listen 10.9.0.1:4001 --announce https://10.9.0.1/amsterdam',
    )
    expect(JSON.parse(readFileSync(join(folder, 'amsterdam/addresses.json'), 'utf8'))).toEqual([
      expect.stringMatching('^/ip4/10.9.0.1/tcp/4001/p2p/'),
      expect.stringMatching('^/ip4/10.9.0.1/tcp/443/tls/ws/http-path/amsterdam/p2p/'),
    ])
    const token = await office.troupe('cluster token amsterdam --passphrase-file amsterdam.key --kind local')
    await laptop.troupe(`cluster join laptop ${token.trim()} --make-passphrase laptop.key`)
    await laptop.serve('laptop', 7400, '')

    await amsterdam('spawn', { definition: 'notebook', path: 'notes' })
    const ask = async (message) => (await amsterdam('ask', { actor: 'notes', message })).reply
    const { digest } = await ask('fill')
    await amsterdam('move', { actor: 'notes', to: 'laptop' })
    expect(await ask('describe')).toEqual({ node: 'laptop', digest })

    await proxy.kill()
    startProxy()
    await expect.poll(() => ask('describe'), patient).toEqual({ node: 'laptop', digest })
  },
)
