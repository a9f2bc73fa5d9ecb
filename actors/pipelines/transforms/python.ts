// Runs Pyodide in a child process without network, environment, subprocesses or access to files other than its own.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from 'troupe'
import { parseDataJson, stringifyMarked } from '../data/json.ts'
import { loadLibrary } from '../data/libraries.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Params } from '../definition/pipeline.ts'
import type { Interpreter } from './script.ts'

/** MiB of memory for the Python interpreter of a pipeline task. */
const pythonMemoryMiBMax = 1024

export async function startPython(
  source: string,
  params: Params,
  { signal, log }: Workspace,
): Promise<Interpreter> {
  if (!process.allowedNodeEnvironmentFlags.has('--allow-net')) {
    throw new Fault(
      'python-unsupported',
      `Node.js ${process.versions.node} cannot deny network access to Python`,
      {
        hint: 'Use Node.js 25 or newer.',
      },
    )
  }
  const require = createRequire(import.meta.url)
  const library = await loadLibrary('pyodide', () => require.resolve('pyodide/pyodide.mjs'))
  const entry = fileURLToPath(
    new URL(import.meta.url.endsWith('.ts') ? './python-entry.ts' : './python-entry.js', import.meta.url),
  )
  const child = fork(entry, [library], {
    env: {},
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    execArgv: [
      '--permission',
      `--allow-fs-read=${dirname(library)}`,
      `--allow-fs-read=${dirname(createRequire(library).resolve('ws'))}`,
      '--disallow-code-generation-from-strings',
      `--wasm-max-mem-pages=${pythonMemoryMiBMax * 16}`,
      '--max-old-space-size=512',
    ],
  })
  let errorText = ''
  child.stderr?.on('data', (chunk: Buffer) => (errorText = (errorText + chunk.toString()).slice(-1000)))
  const exit = new AbortController()
  child.on('error', (error) => exit.abort(scriptFailed(error.message)))
  child.on('close', (code, cause) =>
    exit.abort(scriptFailed(`the process ended with ${cause ?? code}. ${errorText}`)),
  )
  const ended = AbortSignal.any([signal, exit.signal])
  const marker = crypto.randomUUID()

  async function call(name: string, argument: unknown): Promise<unknown> {
    // Python reads NaN and Infinity without quotes.
    const text = stringifyMarked(argument, marker).replaceAll(new RegExp(`"${marker}([^"]+)"`, 'g'), '$1')
    child.send({ name, text })
    const [reply] = (await once(child, 'message', { signal: ended }).catch((error: unknown) => {
      ended.throwIfAborted()
      throw error
    })) as [{ text?: string; error?: string; printed: string[] }]
    for (const line of reply.printed) log(line)
    if (reply.error !== undefined) throw scriptFailed(reply.error)
    return parseDataJson(reply.text ?? 'null')
  }

  try {
    await call('load', { source, params })
  } catch (error) {
    child.kill('SIGKILL')
    throw error
  }
  return {
    hasExactNumbers: true,
    transform: (rows) => call('transform_rows', rows) as ReturnType<Interpreter['transform']>,
    [Symbol.dispose]: () => void child.kill('SIGKILL'),
  }
}

function scriptFailed(problem: string): Fault {
  return new Fault('script-failed', `Python failed: ${problem}`, {
    hint: 'Define transform(row), using only the standard library.',
  })
}
