// Linked folders, and what people do to their files.
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { filesIn, folderWith, trio } from './support.ts'

export function write(root: string, file: string, content: string | Uint8Array) {
  fs.mkdirSync(dirname(join(root, file)), { recursive: true })
  fs.writeFileSync(join(root, file), content)
}
export const read = (root: string, file: string) => fs.readFileSync(join(root, file), 'utf8')
export const edit = (root: string, file: string, from: string, to: string) =>
  write(root, file, read(root, file).replace(from, to))
export function move(root: string, from: string, to: string) {
  fs.mkdirSync(dirname(join(root, to)), { recursive: true })
  fs.renameSync(join(root, from), join(root, to))
}

/** Two linked devices that exchange updates only in `converge`. */
export async function linkedPair(files: Record<string, string | Uint8Array>, encoding?: string) {
  const { devices, settle } = await trio()
  const [a, b] = devices
  const [left, right] = [folderWith(files), folderWith()]
  await a.folder.add(left, { encoding })
  settle()
  await b.folder.add(right)
  const converge = async () => {
    for (let round = 0; round < 3; round++) {
      await Promise.all([a.folder.sync(), b.folder.sync()])
      settle()
      settle()
    }
    expect(filesIn(right)).toEqual(filesIn(left))
    return filesIn(left)
  }
  return { a, b, left, right, converge }
}
