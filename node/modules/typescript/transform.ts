// Compiles the TypeScript that Node.js cannot run, such as enums, decorators and JSX, with SWC.
import { pathToFileURL } from 'node:url'
import { library } from './libraries.ts'
import { definesClassFields } from './project.ts'
import type { Project } from './project.ts'

/** The result has an inline source map. @throws {SyntaxError} whose stack names the file and the line */
export function transform(file: string, source: string, project: Project): string {
  const { transformSync } = library('@swc/wasm')
  try {
    return withImportedEnumValues(transformSync(source, optionsFor(file, project)).code)
  } catch (thrown) {
    // SWC throws a report with a message, the location and an excerpt.
    const report = String(thrown)
    const message = /^\s*[x×] (.*)/m.exec(report)?.[1] ?? report
    const error = new SyntaxError(project.problem === undefined ? message : `${message}; ${project.problem}`)
    error.stack = `${String(error)}\n    at ${pathToFileURL(file).href}:${/:(\d+):\d+\]/.exec(report)?.[1] ?? 1}`
    throw error
  }
}

/**
 * SWC sees one file, so it does not know the value of an enum member that comes from an import. It gives the next member
 * `undefined`, and maps a string back to its name as if it were a number. This decides both at run time, on the same line.
 */
function withImportedEnumValues(code: string): string {
  let previous = '-1'
  return code.replaceAll(
    /^( +)([\w$]+)\[\2\[(".*?")\] = (.+)\] = \3;$/gm,
    (line: string, ...[indent, name, key, given]: string[]) => {
      const value = given === 'void 0' ? `${previous} + 1` : given
      previous = `${name}[${key}]`
      return Number.isFinite(Number(value))
        ? line
        : `${indent}if (typeof (${previous} = ${value}) !== "string") ${name}[${previous}] = ${key};`
    },
  )
}

function optionsFor(file: string, { options, problem }: Project): object {
  const isLegacy = options.experimentalDecorators === true
  return {
    filename: file,
    sourceFileName: pathToFileURL(file).href,
    sourceMaps: 'inline',
    inlineSourcesContent: false,
    swcrc: false,
    isModule: 'unknown',
    module: { type: file.endsWith('.cts') ? 'commonjs' : 'nodenext' },
    jsc: {
      target: 'esnext',
      keepClassNames: true,
      experimental: { keepImportAttributes: true },
      // The two kinds of decorators get different arguments, so none is accepted if the settings are unknown.
      parser: { syntax: 'typescript', tsx: file.endsWith('x'), decorators: problem === undefined },
      transform: {
        ...(isLegacy
          ? { legacyDecorator: true, decoratorMetadata: options.emitDecoratorMetadata === true }
          : { decoratorVersion: '2023-11' }),
        useDefineForClassFields: definesClassFields(options),
        verbatimModuleSyntax: options.verbatimModuleSyntax === true,
        react:
          options.jsx === 'react'
            ? {
                runtime: 'classic',
                pragma: options.jsxFactory ?? 'React.createElement',
                pragmaFrag: options.jsxFragmentFactory ?? 'React.Fragment',
              }
            : { runtime: 'automatic', importSource: options.jsxImportSource ?? 'react' },
      },
    },
  }
}
