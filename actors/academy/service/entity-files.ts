// Reads a node's folder of entities and lessons, and applies its changes to the world.
import { hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { Fault, isOutage } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { clean, fail } from '../text.ts'
import { entityId, putEntity, removeEntity } from '../world/entities.ts'
import { entityFileBytesMax, invalidEntity } from '../world/entity-schema.ts'
import { entityTypes } from '../world/records.ts'
import { checkedEntity, checkedLesson } from './content-checks.ts'
import type { Node } from 'troupe'
import type { EntityFile } from '../world/records.ts'
import type { World } from '../world/world.ts'

/** Files in the academy's entity folder. */
const entityFilesMax = 2_000

export interface FolderFile {
  /** Relative, with forward slashes. */
  readonly path: string
  readonly bytes: Uint8Array
  /** Why it could not be read. */
  readonly error?: string
}

/** Lists the entity and lesson files, with a fingerprint that changes when one does. Polling also works on network folders. */
export async function scanFolder(folder: string): Promise<{ paths: string[]; fingerprint: string }> {
  const names = (await readdir(folder, { recursive: true })).map((name) => name.replaceAll(sep, '/'))
  const paths = names
    .filter((path) => /\.json$|^lessons\/.*\.ya?ml$/i.test(path) && !/(^|\/)[.~#]/.test(path))
    .toSorted()
  if (paths.length > entityFilesMax)
    fail('folder-too-large', `${folder} has more than ${entityFilesMax} entity files`, 'Remove some.')
  const stamps = paths.map((path) =>
    stat(join(folder, path)).then(({ ctimeMs, size }) => `${path} ${ctimeMs} ${size}`, messageOf),
  )
  return { paths, fingerprint: (await Promise.all(stamps)).join('\n') }
}

export async function readFiles(folder: string, paths: readonly string[]): Promise<FolderFile[]> {
  const files: FolderFile[] = []
  for (const path of paths) {
    try {
      if (!(await stat(join(folder, path))).isFile()) throw new Error('it is not a regular file')
      files.push({
        path,
        bytes: await buffer(createReadStream(join(folder, path), { end: entityFileBytesMax })),
      })
    } catch (error) {
      files.push({ path, bytes: new Uint8Array(), error: messageOf(error) })
    }
  }
  return files
}

/** Applies all of a node's files, each in its own transaction. Returns the problems. */
export async function applyFiles(
  node: Node,
  world: World,
  origin: string,
  files: readonly FolderFile[],
): Promise<string[]> {
  const paths = new Set(files.map(({ path }) => path))
  await world.database.transact(() => {
    for (const { id } of world.files.group(origin).filter(({ path }) => !paths.has(path))) {
      for (const entity of world.entities.group(`source ${id}`)) removeEntity(world, entity)
      for (const lesson of world.lessons.group(`source ${id}`)) world.lessons.delete(lesson.id)
      world.files.delete(id)
    }
  })
  // NPCs refer to locations, and items to both.
  const byType = Map.groupBy(files, ({ path }) => parsePath(path).type)
  for (const type of [...entityTypes, undefined])
    await Promise.all((byType.get(type) ?? []).map((file) => applyFile(node, world, origin, file)))
  return world.files.group(origin).flatMap(messagesOf)
}

export function messagesOf({ problem }: EntityFile): string[] {
  return problem === undefined ? [] : [problem]
}

async function applyFile(
  node: Node,
  world: World,
  origin: string,
  { path, bytes, error }: FolderFile,
): Promise<void> {
  const { owner, type, name } = parsePath(path)
  const row: EntityFile = {
    id: `${origin}:${path}`,
    origin,
    path,
    owner,
    hash: hash('sha256', bytes, 'base64url'),
  }
  const known = world.files.get(row.id)
  if (known?.hash === row.hash && known.problem === undefined) return
  try {
    if (error !== undefined) invalidEntity(path, error)
    const [, lesson] = /^lessons\/([^/]+)\.\w+$/i.exec(path) ?? []
    if (lesson !== undefined) {
      const spec = await checkedLesson(node, lesson, bytes, path)
      return await world.database.transact(() => {
        world.checkSpace()
        world.lessons.put({ id: spec.id, owner: '', source: row.id, spec })
        world.files.put(row)
      })
    }
    if (type === undefined)
      invalidEntity(
        path,
        `it must be in lessons, shared/TYPE or developers/NAME/TYPE, where TYPE is one of ${entityTypes.join(', ')}`,
      )
    const spec = await checkedEntity(node, type, bytes, path)
    await world.database.transact(() => {
      putEntity(world, { id: entityId(owner, name), owner, type, spec, source: row.id }, path)
      world.files.put(row)
    })
  } catch (fault) {
    // The content is not at fault, so another try can succeed.
    if ((Fault.is(fault) && fault.code === 'academy-unavailable') || isOutage(fault)) throw fault
    const message = messageOf(fault)
    const problem = clean(message.startsWith(path) ? message : `${path}: ${message}`)
    await world.database.transact(() => world.files.put({ ...row, problem }))
  }
}

function parsePath(path: string) {
  const pattern = /^(?:shared|developers\/([\p{L}\p{M}\p{N}._@+-]{1,64}))\/(\w+)\/([^/]+)\.json$/iu
  const [, owner = '', folder = '', name = ''] = pattern.exec(path.normalize('NFC')) ?? []
  return { owner, name, type: entityTypes.find((type) => type === folder.toLowerCase()) }
}
