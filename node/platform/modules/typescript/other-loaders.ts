// Detects a TypeScript loader of the host program. It has loaded the program's files already, and an app that is given
// by its path must get the same instances of them.
import module from 'node:module'

interface HookContext {
  /** Some versions of Node.js pass a set. */
  readonly conditions: Iterable<string>
}

export function isRequire({ conditions }: HookContext): boolean {
  return [...conditions].includes('require')
}

/** ts-node handles only `require`. tsx, which also claims `.mjs`, handles `import` too. */
export function belongsToOtherLoader(context: HookContext): boolean {
  const handlers = Reflect.get(module, '_extensions') as object
  return '.ts' in handlers && ('.mjs' in handlers || isRequire(context))
}

/** Whether ts-node has evaluated the file as CommonJS. Loading it as an ES module would evaluate it a second time. */
export function isLoadedByOtherLoader(file: string): boolean {
  return belongsToOtherLoader({ conditions: ['require'] }) && file in module.createRequire(file).cache
}
