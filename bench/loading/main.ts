// Loading TypeScript with the built package: the start of a plain project, and reloads in `troupe dev`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Workloads } from '../standalone.ts'

const runs = 7
const thisBuild = fileURLToPath(new URL('../../dist/troupe.js', import.meta.url))

/** Each module imports two others. In the transformed style, each has an enum, an alias and an import without extension. */
function writeProject(folder: string, count: number, isPlain: boolean): void {
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  writeFileSync(join(folder, 'tsconfig.json'), '{ "compilerOptions": { "paths": { "@/*": ["./*"] } } }')
  for (let index = 0; index < count; index++) {
    const children = [2 * index + 1, 2 * index + 2].filter((child) => child < count)
    const specifier = (child: number): string =>
      isPlain ? `./m${child}.ts` : `${child % 2 === 0 ? '@' : '.'}/m${child}`
    const lines = [
      ...children.map((child) => `import { total as t${child} } from '${specifier(child)}'`),
      isPlain ? 'const Size = { One: 1 } as const' : 'enum Size { One = 1 }',
      ...Array.from(
        { length: 20 },
        (_, n) =>
          `export const f${n} = (items: { price: number }[]): number[] => items.map(({ price }) => price * ${n})`,
      ),
      `export const total: number = ${['Size.One', ...children.map((child) => `t${child}`)].join(' + ')}`,
    ]
    writeFileSync(join(folder, `m${index}.ts`), lines.join('\n'))
  }
  writeFileSync(
    join(folder, 'app.ts'),
    "import { defineApp } from 'troupe'\nimport './m0.ts'\nexport const app = defineApp({ name: 'big' })",
  )
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0
}

async function reloadMs(isPlain: boolean): Promise<number> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-loading-'))
  writeProject(folder.path, 500, isPlain)
  const dev = spawn(process.execPath, [thisBuild, 'dev', '--app', './app.ts', '--http', '127.0.0.1:0'], {
    cwd: folder.path,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const times: number[] = []
  for await (const line of createInterface(dev.stdout)) {
    const [, reloaded] = /^Reloaded in (\d+)/.exec(line) ?? []
    if (reloaded === undefined && !line.startsWith('Log in')) continue
    if (reloaded !== undefined && times.push(Number(reloaded)) === runs) break
    // The time between two saves, in which the next process gets ready.
    await sleep(3_000)
    appendFileSync(join(folder.path, 'm7.ts'), '\n// edited')
  }
  dev.kill()
  await once(dev, 'exit')
  return median(times)
}

async function startMs(program: string, cwd: string, cache: string): Promise<number> {
  const beganMs = performance.now()
  const env = { ...process.env, NODE_COMPILE_CACHE: join(cwd, cache) }
  using data = mkdtempDisposableSync(join(cwd, 'data-'))
  const service = spawn(
    process.execPath,
    [program, 'serve', '--app', './app.ts', '--data', data.path, '--http', '127.0.0.1:0'],
    { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] },
  )
  await once(service.stdout, 'data', { signal: AbortSignal.timeout(60_000) })
  const tookMs = performance.now() - beganMs
  service.kill()
  await once(service, 'exit')
  return tookMs
}

export const workloads: Workloads = {
  async reload(report) {
    for (const peer of ['plain', 'transformed'])
      report({ peer, metric: '500 modules', value: await reloadMs(peer === 'plain'), unit: 'ms', runs })
  },
  /** `BENCH_BASELINE` names the `dist/troupe.js` of another release to compare with. */
  async start(report) {
    const baseline = process.env['BENCH_BASELINE']
    const programs = Object.entries({ troupe: thisBuild, ...(baseline !== undefined && { baseline }) })
    for (const count of [10, 500]) {
      using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-loading-'))
      writeProject(folder.path, count, true)
      for (const cache of ['empty', 'filled']) {
        const peers = programs.map(([peer, program]) => ({ peer, program, times: [] as number[] }))
        for (let run = 0; run < runs; run++)
          for (const { peer, program, times } of peers)
            times.push(await startMs(program, folder.path, `${peer}-${run}`))
        for (const { peer, times } of peers)
          report({ peer, metric: `${count} modules, ${cache} cache`, value: median(times), unit: 'ms', runs })
      }
    }
  },
}
