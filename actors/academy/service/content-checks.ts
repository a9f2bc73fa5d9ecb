// Checks lessons and entity scripts in the sandbox before they enter the world.
import { Fault } from 'troupe'
import { avatarHeapBytesDefault } from '../avatar/program.ts'
import { grader, graderOptions, graderPath } from '../course/grader.ts'
import { parseLesson } from '../course/lesson.ts'
import { checkName, nameKey } from '../text.ts'
import { invalidEntity, parseEntity } from '../world/entity-schema.ts'
import type { Node } from 'troupe'
import type { Lesson } from '../course/lesson.ts'
import type { EntitySpec, EntityType } from '../world/records.ts'

/** Throws `lesson-invalid` `name-invalid`. */
export async function checkedLesson(
  node: Node,
  name: string,
  bytes: Uint8Array,
  file: string,
): Promise<Lesson> {
  const lesson = parseLesson(nameKey(checkName(name)), bytes, file)
  await node.lookup(grader, graderPath).ask('verify', { lesson, file }, graderOptions)
  return lesson
}

/** Throws `entity-invalid`. */
export async function checkedEntity(
  node: Node,
  type: EntityType,
  bytes: Uint8Array,
  file: string,
): Promise<EntitySpec> {
  const spec = parseEntity(type, bytes, file)
  if (spec.script === undefined) return spec
  const request = {
    code: { language: 'javascript', source: spec.script },
    heapBytes: avatarHeapBytesDefault,
  } as const
  try {
    await node.lookup(grader, graderPath).ask('grade', request, graderOptions)
  } catch (error) {
    if (!Fault.is(error) || !error.code.startsWith('sandbox-')) throw error
    invalidEntity(file, `"script" does not load: ${error.message.replace('avatar.js:', 'line ')}`)
  }
  return spec
}
