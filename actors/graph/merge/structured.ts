// Recognizes content that a program reads, and which conflict markers or a careless merge would break.
import { parseAllDocuments } from 'yaml'
import { textConflicts } from './conflict-markers.ts'

interface Block {
  readonly language: string
  readonly fence: string
  text: string
}

/** Obsidian's plug-ins claim a note with a property such as `excalidraw-plugin` or `kanban-plugin`. */
export const isPluginNote = (matter: string): boolean => /^[\w-]+-plugin:/m.test(matter)

/** Whether a merge has damaged a fenced block that names its language, such as a drawing, a diagram or a query. */
export function breaksBlock(merged: string, sides: readonly string[]): boolean {
  const written = sides.flatMap(blocksOf)
  const texts = new Set(written.map(({ text }) => text))
  return blocksOf(merged).some(({ language, text }) => {
    if (language === '' || texts.has(text)) return false
    if (/^(<{7} conflict|={7} or|>{7} end of conflict)$/m.test(text) || language.startsWith('compressed'))
      return true
    const isValid = /^(ya?ml|base)$/.test(language) ? isYaml : isJson
    return !isValid(text) && written.some((block) => block.language === language && isValid(block.text))
  })
}

export const hasMarkers = (text: string): boolean => textConflicts(text).length > 0

function blocksOf(text: string): Block[] {
  const blocks: Block[] = []
  let open: Block | undefined
  for (const line of text.split('\n')) {
    const [, fence, info = ''] = /^[\s>-]*(`{3,}|~{3,}(?!~))([^`]*)$/.exec(line) ?? []
    if (open === undefined) {
      if (fence !== undefined) blocks.push((open = { fence, language: info.trim().toLowerCase(), text: '' }))
    } else if (fence?.startsWith(open.fence) === true && info.trim() === '') open = undefined
    else open.text += `${line}\n`
  }
  return blocks
}

export function isYaml(text: string): boolean {
  return parseAllDocuments(text, { logLevel: 'silent' }).every(({ errors }) => errors.length === 0)
}

const countKeys = (json: string): number =>
  json
    .replace(/\\./g, '')
    .replace(/"[^"]*"/g, '')
    .split(':').length

/** A repeated key would hide one of its values. */
export function isJson(text: string): boolean {
  try {
    return countKeys(JSON.stringify(JSON.parse(text.replace(/^\ufeff/, '')))) === countKeys(text)
  } catch {
    return false
  }
}
