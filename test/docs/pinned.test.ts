// A reader who copies an app or a service from the manual gets the newest defaults.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { newestCompatibility } from '../../runtime/compatibility.ts'
import { root } from '../../scripts/source-tree.ts'

test('each app, node, service and scenario of the manual pins the newest compatibility', () => {
  const blocks = globSync(['README.md', 'docs/**/*.md'], { cwd: root }).flatMap((page) =>
    Array.from(readFileSync(join(root, page), 'utf8').matchAll(/^```ts.*?^```/gms), ([code]) => ({
      page,
      code,
    })),
  )
  const apps = blocks.filter(({ code }) =>
    /(defineApp|startService|defineScenario)\(\{|await start(Test)?Node\(/.test(code),
  )
  expect(apps.length).toBeGreaterThan(20)
  const pin = `compatibility: '${newestCompatibility}'`
  expect(apps.filter(({ code }) => !code.includes(pin)).map(({ page }) => page)).toEqual([])
})

test('each command that starts a bundled app by itself pins it too', () => {
  const pages = globSync(['README.md', 'docs/**/*.md'], {
    cwd: root,
    exclude: ['docs/reference/commands.md'],
  })
  const commands = pages
    .flatMap(
      (page) => readFileSync(join(root, page), 'utf8').match(/^troupe serve --app [a-z]+( .*)?$/gm) ?? [],
    )
    // The user's app has the pin, and a node that joins takes the cluster's.
    .filter((command) => !/--app \.\/|--cluster/.test(command))
  expect(commands.length).toBeGreaterThan(4)
  expect(commands.filter((command) => !command.includes(`--compatibility ${newestCompatibility}`))).toEqual(
    [],
  )
})
