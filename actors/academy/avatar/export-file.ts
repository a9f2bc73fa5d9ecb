// The file that carries an avatar's code and memory to another academy.
import { messageOf } from '../../shared/values.ts'
import { decodeFile, fail } from '../text.ts'
import { readCode } from './program.ts'
import { avatarCodeBytesMax, avatarMemoryBytesMax } from './protocol.ts'
import type { Code } from './protocol.ts'

export interface AvatarFile extends Code {
  readonly format: 1
  readonly name: string
  readonly memory: unknown
}

/** `memory` is JSON. Throws `avatar-file-invalid`. */
export function parseAvatarFile(
  bytes: Uint8Array,
  file: string,
): { name: string; code: Code; memory: string } {
  const invalid = (problem: string): never =>
    fail('avatar-file-invalid', `${file}: ${problem}`, 'Use a file that "avatar export" wrote.')
  if (bytes.length > 6 * (avatarCodeBytesMax + avatarMemoryBytesMax)) invalid('it is too large')
  const text = decodeFile(bytes, file)
  let fields: Partial<Record<keyof AvatarFile, unknown>> = {}
  try {
    fields = Object(JSON.parse(text)) as typeof fields
  } catch (error) {
    invalid(`not valid JSON: ${messageOf(error)}`)
  }
  const { format, name, language, source } = fields
  if (format !== 1) invalid('"format" must be 1')
  if (typeof name !== 'string' || typeof source !== 'string')
    return invalid('"name" and "source" must be text')
  const memory = JSON.stringify(fields.memory ?? {})
  if (Buffer.byteLength(memory) > avatarMemoryBytesMax)
    invalid(`"memory" has more than ${avatarMemoryBytesMax} bytes`)
  return { name, memory, code: readCode(Buffer.from(source, language === 'wasm' ? 'base64' : 'utf8')) }
}
