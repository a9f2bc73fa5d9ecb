// Generates small modules that give an importer the names that Node.js would not find in the imported module.
import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { ImportedNames } from './analyze.ts'

const quote = JSON.stringify

export const emptyModule: string = moduleUrl([])

/**
 * Node.js finds the names of a CommonJS module only in simple assignments, and those of a JSON file not at all.
 * @param unwrapsDefault whether the default import of a compiled ES module is its `exports.default`
 */
export function propertyAdapter(
  { url, isJson }: { readonly url: string; readonly isJson: boolean },
  { required, doubtful, members }: ImportedNames,
  unwrapsDefault: boolean,
): string {
  const from = `from ${quote(url)}${isJson ? ' with { type: "json" }' : ''}`
  const names = [...new Set([...required, ...doubtful, ...members])].filter((name) => name !== 'default')
  return moduleUrl([
    `import whole, * as found ${from}`,
    `export * ${from}`,
    `for (const name of ${quote(required)}) if (!(name in found || name in Object(whole)))`,
    `  throw new SyntaxError(${quote(url.startsWith('file:') ? fileURLToPath(url) : url)} + " has no export named '" + name + "'")`,
    'const read = (name) => (name in found ? found[name] : whole?.[name])',
    ...names.map(
      (name, index) => `const v${index} = read(${quote(name)}); export { v${index} as ${quote(name)} }`,
    ),
    `export default ${unwrapsDefault ? 'whole?.__esModule && "default" in whole ? whole.default : whole' : 'whole'}`,
  ])
}

/** Exports every key of a JSON file, for an importer whose code does not show which keys it reads. */
export function wholeJsonAdapter(url: string, names?: ImportedNames): string {
  const members = [...(names?.members ?? []), ...jsonKeys(url)]
  return propertyAdapter(
    { url, isJson: true },
    { required: [], doubtful: [], defaultMembers: [], ...names, members },
    false,
  )
}

function jsonKeys(url: string): string[] {
  try {
    const value = JSON.parse(new TextDecoder().decode(readFileSync(new URL(url)))) as object
    return Object.keys(value).filter((key) => key.isWellFormed())
  } catch {
    // Node.js reports the mistake when it loads the file.
    return []
  }
}

/**
 * The source of an ES module that loads a file with `require`. Node.js would give CommonJS that comes from a load hook a
 * reduced `require`, and `import` and `require` must share one instance of the file.
 */
export function commonJsWrapper(file: string, exports: readonly string[]): string {
  const names = [...new Set(exports)].filter((name) => name !== 'default')
  // One line, so that the breakpoints of the file itself do not match this module.
  return [
    `const whole = process.getBuiltinModule("module").createRequire(${quote(file)})(${quote(file)})`,
    'export { whole as default, whole as "module.exports" }',
    ...names.map(
      (name, index) => `const v${index} = whole[${quote(name)}]; export { v${index} as ${quote(name)} }`,
    ),
  ].join(';')
}

/** An import statement that defines `require`, `__dirname` or `__filename` for the module at `url`. */
export function commonJsImport(url: string, names: readonly string[]): string {
  const file = fileURLToPath(url)
  const variables = moduleUrl([
    'import { createRequire } from "node:module"',
    `export const __filename = ${quote(file)}, __dirname = ${quote(dirname(file))}, require = createRequire(__filename)`,
  ])
  return `import { ${names.join()} } from ${quote(variables)}`
}

function moduleUrl(lines: readonly string[]): string {
  return `data:text/javascript,${encodeURIComponent(lines.join('\n'))}`
}
