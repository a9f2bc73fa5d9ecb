// Writes a scratch project outside the repository.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

/** An object is written as JSON. */
export type ProjectFiles = Record<string, string | object>

export function scratchProject(files: ProjectFiles) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'troupe project-')))
  const write = (more: ProjectFiles) => {
    for (const [name, content] of Object.entries(more)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content))
    }
  }
  write(files)
  return {
    folder,
    write,
    [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }),
  }
}
