// The hints that a page can show name buttons, and no commands.
import { globSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { forPage } from '../../../actors/pipelines/web/hints.ts'

test('no hint of a source, a run or a definition names a command', () => {
  const files = globSync(
    'actors/pipelines/{connectors,data,definition,execution,formats,review,storage}/**/*.ts',
  )
  const hints = files.flatMap((file) => readFileSync(file, 'utf8').match(/hint: .*/g) ?? [])
  expect(hints.length).toBeGreaterThan(100)
  expect(
    hints.map(forPage).filter((hint) => /"(troupe|pipeline|connector) [a-z]+|\(--[a-z]/.test(hint)),
  ).toEqual([])
})
