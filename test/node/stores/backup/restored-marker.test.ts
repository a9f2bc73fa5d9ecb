// The marker of a whole-cluster restore names the nodes of the backup.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readRestoredNodes, restoredMarkerBytes } from '../../../../node/stores/backup/restored-marker.ts'

test.each([
  ['this release', restoredMarkerBytes(['a', 'b']), ['a', 'b']],
  ['an earlier release', '', undefined],
  ['a later format', '{"format":2,"nodes":["a"]}', undefined],
])('reads the marker of %s', async (_, contents, nodes) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-marker-'))
  const file = join(folder.path, 'restored')
  await writeFile(file, contents)
  expect(await readRestoredNodes(file)).toEqual(nodes)
})
