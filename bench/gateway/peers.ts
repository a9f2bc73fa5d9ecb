// Installs and starts the gateways that the benchmark compares, each in its own process on loopback.
import { execFileSync, fork, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort, offlineEnv, pythonBin, toolsFolder } from '../../test/support/programs.ts'
import type { ChildProcess } from 'node:child_process'

export type PeerName = 'bare proxy' | 'troupe' | 'portkey' | 'litellm'

export interface Peer {
  readonly name: PeerName
  readonly request: {
    readonly url: string
    readonly method: 'POST'
    readonly headers: Record<string, string>
  }
  /** These two read Linux's /proc. */
  cpuMs(): number
  peakMiB(): number
}

interface Address {
  readonly url: string
  readonly key: string
}

type Adopt = (child: ChildProcess) => ChildProcess

export async function startPeer(
  name: PeerName,
  upstreams: string[],
  cleanup: AsyncDisposableStack,
): Promise<Peer> {
  const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-')))
  const [upstream = ''] = upstreams
  let pid: number | undefined
  const adopt: Adopt = (child) => {
    const exit = once(child, 'exit')
    pid = child.pid
    return cleanup.adopt(child, async () => {
      child.kill('SIGKILL')
      await exit
    })
  }
  const { url, key } = await (name === 'litellm'
    ? startLiteLlm(path, upstream, adopt)
    : startNodeServer([name, name === 'portkey' ? installPortkey() : path, ...upstreams], adopt))
  const headers = {
    'content-type': 'application/json',
    authorization: `Bearer ${key}`,
    ...(name === 'portkey' && { 'x-portkey-provider': 'openai', 'x-portkey-custom-host': upstream }),
  }
  const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')
  return {
    name,
    request: { url: `${url}/v1/chat/completions`, method: 'POST', headers },
    cpuMs() {
      const [userTicks, systemTicks] = read('stat').replace(/.*\) /, '').split(' ').slice(11)
      return 10 * (Number(userTicks) + Number(systemTicks))
    },
    peakMiB: () => Number(/VmHWM:\s*(\d+)/.exec(read('status'))?.[1]) / 1024,
  }
}

async function startNodeServer(args: string[], adopt: Adopt): Promise<Address> {
  const env = { ...offlineEnv, NODE_ENV: 'production' }
  const child = adopt(
    fork(new URL('server.ts', import.meta.url), args, { env, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] }),
  )
  const [address] = (await once(child, 'message', { signal: AbortSignal.timeout(120_000) })) as [Address]
  return address
}

function installPortkey(): string {
  const folder = join(toolsFolder, 'portkey')
  const script = join(folder, 'node_modules/@portkey-ai/gateway/build/start-server.js')
  if (!existsSync(script))
    execFileSync('npm', [
      'install',
      '--prefix',
      folder,
      '--ignore-scripts',
      '--no-audit',
      '@portkey-ai/gateway@1.15.2',
    ])
  return script
}

/** One worker with a master key. LiteLLM's own keys and budgets need PostgreSQL, and are off. */
async function startLiteLlm(folder: string, upstream: string, adopt: Adopt): Promise<Address> {
  const bin = pythonBin('litellm', ['litellm[proxy]==1.108.22'])
  if (bin === undefined) throw new Error('LiteLLM needs python3')
  const key = `sk-${randomUUID()}`
  const config = {
    model_list: [
      { model_name: 'm', litellm_params: { model: 'openai/m', api_base: upstream, api_key: 'none' } },
    ],
    general_settings: { master_key: key },
    litellm_settings: { telemetry: false },
  }
  const file = join(folder, 'config.yaml')
  writeFileSync(file, JSON.stringify(config))
  const port = await freePort()
  const env = {
    ...offlineEnv,
    LITELLM_LOCAL_ANTHROPIC_BETA_HEADERS: 'True',
    LITELLM_LOCAL_AUTOROUTER_PRESETS: 'True',
    LITELLM_LOCAL_BLOG_POSTS: 'True',
    LITELLM_LOCAL_POLICY_TEMPLATES: 'True',
    LITELLM_LOG: 'ERROR',
    LITELLM_MODE: 'PRODUCTION',
  }
  const args = ['--config', file, '--host', '127.0.0.1', '--port', String(port)]
  const child = adopt(
    spawn(join(bin, 'litellm'), args, { cwd: folder, env, stdio: ['ignore', 'ignore', 'inherit'] }),
  )
  const url = `http://127.0.0.1:${port}`
  while (!(await fetch(`${url}/health/liveliness`).catch(() => undefined))?.ok) {
    if (child.exitCode !== null) throw new Error(`LiteLLM exited with code ${child.exitCode}`)
    await sleep(500)
  }
  return { url, key }
}
