// A reader who copies an app or a service from the manual gets the newest defaults.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { compatibilities } from '../../runtime/compatibility.ts'
import { root } from '../../scripts/source-tree.ts'

test('each app and service of the manual pins the newest compatibility', () => {
  const blocks = globSync(['README.md', 'docs/**/*.md'], { cwd: root }).flatMap((page) =>
    Array.from(readFileSync(join(root, page), 'utf8').matchAll(/^```ts.*?^```/gms), ([code]) => ({
      page,
      code,
    })),
  )
  const apps = blocks.filter(({ code }) => /(defineApp|startService)\(\{/.test(code))
  expect(apps.length).toBeGreaterThan(20)
  const pin = `compatibility: '${compatibilities.at(-1)}'`
  expect(apps.filter(({ code }) => !code.includes(pin)).map(({ page }) => page)).toEqual([])
})
