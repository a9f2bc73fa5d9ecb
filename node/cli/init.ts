// `troupe init`: creates a small app with a test.
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../runtime/faults/fault.ts'
import { defineCliCommand } from '../apps/app-command.ts'
import * as param from '../commands/framework/param.ts'
import { archiveName, deployFiles, packTroupe, serviceConfiguration } from './deploy-template.ts'
import { webFiles } from './web-template.ts'
import { agentsGuide } from './agents-guide.ts'
import type { CliCommand } from '../apps/app-command.ts'

const isSource = import.meta.url.endsWith('.ts')
const packageRoot = resolve(fileURLToPath(new URL(isSource ? '../..' : '../../..', import.meta.url)))

const appSource = `import { defineEntity, defineApp, defineCommand, param } from 'troupe'

/** Checks what clients send. A library is shorter: with Zod, this is z.number(). */
const numberSchema = {
  '~standard': {
    version: 1,
    vendor: 'app',
    validate: (value: unknown) => (Number.isFinite(value) ? { value } : { issues: [{ message: 'expected a number' }] }),
  },
} as const

/** One per name. A handler's change is stored when it returns, and undone if it throws. */
export const counter = defineEntity('counter', {
  state: () => ({ value: 0 }),
  accepts: { add: numberSchema },
  on: {
    add(self, amount: number) {
      self.state.value += amount
      return self.state.value
    },
    value: (self) => self.state.value,
  },
})

/** Available in the console, on the command line, and over HTTP and WebSocket. */
const add = defineCommand({
  name: 'counter add',
  summary: 'Add to a counter.',
  role: 'operate',
  parameters: {
    name: param.text('counter name'),
    amount: param.optionOr(param.number('how much to add'), 1),
  },
  http: { method: 'POST', path: '/counters/:name' },
  async run({ name, amount }, { node }) {
    return { name, value: await node.entity(counter, name).ask('add', amount) }
  },
})

export const app = defineApp({
  name: 'counters',
  entities: [counter],
  commands: [add],
  // A logged-in user may use the counter that has their name.
  access: { counter: { role: 'user', messages: ['add', 'value'], allows: ({ caller, key }) => key === caller.id } },
})
`

const testSource = `import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulateApp, startTestNode } from 'troupe/testing'
import { app, counter } from './app.ts'

test('counts each name separately', async () => {
  await using node = await startTestNode({ apps: [app] })
  await node.apps.call('counter add', { name: 'visits', amount: 2 })
  await node.apps.call('counter add', { name: 'visits' })
  assert.equal(await node.entity(counter, 'visits').ask('value'), 3)
  assert.equal(await node.entity(counter, 'sales').ask('value'), 0)
})

test('counts each request once while nodes fail', () =>
  simulateApp(app, {
    seeds: 2,
    badRelease: true,
    async workload({ as, sleep }) {
      const client = as({ id: 'ada', roles: ['operate'] })
      for (let count = 1; count <= 20; count++) {
        await sleep(700)
        assert.equal((await client.call('counter add', { name: 'visits' }, { retry: true })).value, count)
      }
    },
  }))
`

const readme = `A Troupe app. \`app.ts\` declares its actors and commands, and \`troupe.yaml\` configures the service.

| Command | Purpose |
| --- | --- |
| \`npm run dev\` | Run the app, and reload it when a file changes. It prints a login URL for the inspector. |
| \`npm run troupe -- counter add visits\` | Run a command; \`npm run troupe\` opens the console. |
| \`npm run check\` | Check the types. |
| \`npm test\` | Run the tests. |
| \`npm start\` | Run the app as in production. |

The data is in \`troupe-data\`. To start afresh, stop the app and delete that folder.

The manual begins at \`node_modules/troupe/docs/README.md\`, and its page \`operations/hosts.md\` deploys the \`Dockerfile\`.
`

const compilerOptions = {
  target: 'esnext',
  module: 'nodenext',
  types: ['node'],
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  erasableSyntaxOnly: true,
  verbatimModuleSyntax: true,
  skipLibCheck: true,
}

/** VS Code attaches to every child process, so its breakpoints stay in force across reloads. */
const launchConfiguration = {
  version: '0.2.0',
  configurations: [
    {
      name: 'Debug the app',
      type: 'node',
      request: 'launch',
      runtimeExecutable: 'npm',
      runtimeArgs: ['run', 'dev'],
      autoAttachChildProcesses: true,
      console: 'integratedTerminal',
      skipFiles: ['<node_internals>/**', '**/node_modules/**'],
    },
  ],
}

export const init: CliCommand = defineCliCommand({
  name: 'init',
  summary: 'Create a small app with a test. No file is overwritten.',
  examples: ['troupe init counters', 'troupe init shop --template web'],
  parameters: {
    dir: param.file('the folder to create'),
    template: param.optionOr(
      param.choice('web adds a React page with logins and live data', ['basic', 'web']),
      'basic',
    ),
    dependency: param.option(
      param.text('npm specifier of Troupe, such as a git URL; default a packed copy in the project'),
    ),
  },
  async run({ dir, template, dependency }, { stderr }) {
    const archive = dependency === undefined && !isSource ? await packTroupe(packageRoot) : undefined
    const basic = projectFiles(
      basename(resolve(dir)),
      archive === undefined ? dependency : `file:./${archiveName}`,
    )
    // A folder may have its own Dockerfile or AGENTS.md already.
    const missing = Object.entries({ ...deployFiles, 'AGENTS.md': agentsGuide }).filter(
      ([name]) => !existsSync(join(dir, name)),
    )
    const files: Record<string, string | Uint8Array> = {
      ...(template === 'web' ? webFiles(basic) : basic),
      ...Object.fromEntries(missing),
      ...(archive && { [archiveName]: archive }),
    }
    if ((dependency ?? archive) === undefined && !isSource)
      stderr.write(
        '"npm pack" failed, so the project links to this copy of Troupe. Its image needs a packed copy.\n',
      )
    const taken = Object.keys(files).filter((name) => existsSync(join(dir, name)))
    if (taken.length > 0) {
      throw new Fault('file-exists', `Cannot create an app in "${dir}": it already has ${taken.join(', ')}`, {
        hint: 'Choose a new folder.',
      })
    }
    try {
      for (const [name, content] of Object.entries(files)) {
        await mkdir(dirname(join(dir, name)), { recursive: true })
        await writeFile(join(dir, name), content, { flag: 'wx' })
      }
    } catch (error) {
      throw new Fault('file-unwritable', `Cannot create an app in "${dir}": ${String(error)}`, {
        hint: 'Choose a writable folder.',
      })
    }
    return { dir, files: Object.keys(files) }
  },
  render: ({ dir, files }) =>
    [
      `Created ${files.join(', ')} in "${dir}". In that folder, run:`,
      '  npm install',
      '  npm test',
      '  npm run dev',
      ...(files.includes('index.html') ? [] : ['  npm run troupe -- counter add visits']),
    ].join('\n'),
})

function projectFiles(folderName: string, dependency: string | undefined): Record<string, string> {
  // A checkout has no build, so an app that links to one runs its source.
  const usesSource = isSource && dependency === undefined
  const node = usesSource ? 'node --conditions=troupe-source' : 'node'
  const troupe = usesSource ? `${node} node_modules/troupe/troupe.ts` : 'troupe'
  const manifest = {
    name:
      folderName
        .toLowerCase()
        .match(/[a-z\d]+/g)
        ?.join('-') ?? 'app',
    private: true,
    type: 'module',
    scripts: {
      dev: `${troupe} dev --config troupe.yaml`,
      start: `exec ${troupe} serve --config troupe.yaml`,
      check: 'tsc',
      test: `${node} --test`,
      troupe: `${troupe} --config troupe.yaml`,
    },
    dependencies: { troupe: dependency ?? `file:${packageRoot}` },
    devDependencies: { '@types/node': `^${Number.parseInt(process.versions.node)}`, typescript: '^7' },
  }
  const conditions = usesSource ? { customConditions: ['troupe-source'] } : {}
  return {
    'package.json': `${JSON.stringify(manifest, undefined, 2)}\n`,
    'tsconfig.json': `${JSON.stringify({ compilerOptions: { ...compilerOptions, ...conditions } }, undefined, 2)}\n`,
    'troupe.yaml': serviceConfiguration,
    'README.md': `# ${manifest.name}\n\n${readme}`,
    'app.ts': appSource,
    'app.test.ts': testSource,
    '.gitignore': 'node_modules/\ntroupe-data/\n.env\n',
    '.vscode/launch.json': `${JSON.stringify(launchConfiguration, undefined, 2)}\n`,
  }
}
