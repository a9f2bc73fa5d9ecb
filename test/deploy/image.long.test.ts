// Runs the Dockerfile's own steps on the filtered context, with a folder for each stage, and starts the result.
import { execFileSync, spawn } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, matchesGlob } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../support/programs.ts'

const repository = join(import.meta.dirname, '../..')
const linesOf = (path: string) =>
  fs
    .readFileSync(join(repository, path), 'utf8')
    .replaceAll('\\\n', '')
    .split('\n')
    .filter((line) => /^[^#]/.test(line))

/** Docker anchors a pattern at the root, applies it to a folder's contents, and lets the last match decide. */
function copyContext(context: string) {
  const rules = linesOf('.dockerignore')
  for (const file of execFileSync('git', ['ls-files'], { cwd: repository, encoding: 'utf8' })
    .trim()
    .split('\n')) {
    const prefixes = file.split('/').map((_, index, parts) => parts.slice(0, index + 1).join('/'))
    const rule = rules.findLast(
      (one) => one === '*' || prefixes.some((path) => matchesGlob(path, one.replace(/^!/, ''))),
    )
    if (rule?.startsWith('!') ?? true) fs.cpSync(join(repository, file), join(context, file))
  }
}

function build(folder: string) {
  const { NODE_OPTIONS: _, NODE_COMPILE_CACHE: __, NODE_ENV: ___, ...outer } = process.env
  const path = outer['PATH']!.split(':')
    .filter((one) => !one.includes('node_modules'))
    .join(':')
  const image: Record<string, any> = {}
  const inside = (text: string) =>
    text.replaceAll(/(?<=^|[ =])(?=\/(src|opt|usr\/local|var\/lib)\b)/g, image['root'])
  for (const line of linesOf('deploy/docker/Dockerfile')) {
    const [instruction, ...words] = line.split(/\s+/) as [string, ...string[]]
    if (instruction === 'FROM') {
      image['root'] = join(folder, words[2] ?? 'image')
      fs.cpSync(process.execPath, inside('/usr/local/bin/node'))
      image['env'] = { ...outer, PATH: `${inside('/usr/local/bin')}:${path}` }
    } else if (instruction === 'WORKDIR')
      fs.mkdirSync((image['cwd'] = inside(words[0]!)), { recursive: true })
    else if (instruction === 'ENV')
      Object.assign(image['env'], Object.fromEntries(words.map((pair) => inside(pair).split(/=(.*)/))))
    else if (instruction === 'RUN') {
      // The steps clean the cache, which must not be the user's.
      const env = { ...image['env'], npm_config_cache: join(folder, 'npm-cache') }
      execFileSync('sh', ['-c', inside(words.join(' '))], { cwd: image['cwd'], env, encoding: 'utf8' })
    } else if (instruction === 'COPY') {
      const from = join(
        folder,
        words[0]!.startsWith('--from=') ? words.shift()!.slice('--from='.length) : 'context',
      )
      const to = join(image['cwd'], words.pop()!)
      for (const source of words.map((word) => join(from, word)))
        fs.cpSync(source, fs.statSync(source).isFile() ? join(to, basename(source)) : to, { recursive: true })
    } else {
      expect(['ARG', 'USER', 'VOLUME', 'EXPOSE', 'HEALTHCHECK', 'ENTRYPOINT', 'CMD']).toContain(instruction)
      image[instruction] = words.join(' ')
    }
  }
  return image
}

test.skipIf(process.getuid?.() !== 0)(
  'the image builds, and serves as its unprivileged user',
  { timeout: 1_800_000 },
  async () => {
    using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'troupe-image-'))
    fs.chmodSync(folder.path, 0o755)
    copyContext(join(folder.path, 'context'))
    const { cwd, env, USER, ENTRYPOINT, CMD } = build(folder.path)
    const [uid, gid] = USER.split(':').map(Number)
    const [program, ...args] = [...JSON.parse(ENTRYPOINT), ...JSON.parse(CMD)]
    const host = `127.0.0.1:${await freePort()}`
    const own = { PATH: env.PATH, NODE_ENV: env.NODE_ENV, TROUPE_DATA: env.TROUPE_DATA, TROUPE_HTTP: host }
    using service = spawn(program, args, { cwd, uid, gid, env: own, stdio: ['ignore', 'ignore', 'inherit'] })
    await expect.poll(async () => (await fetch(`http://${host}/readyz`)).status).toBe(200)
    expect(await (await fetch(`http://${host}/`)).text()).toContain('<script')
    expect([uid > 0, fs.statSync(join(env.TROUPE_DATA, 'service.json')).uid]).toEqual([true, uid])
    service.kill()
    await expect.poll(() => service.exitCode).toBe(0)
  },
)
