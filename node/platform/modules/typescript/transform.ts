// Compiles a file with the TypeScript compiler, without checking types.
//
// The compiler reads no more than the output depends on. That is usually the file alone, with the modules whose names it
// exports again. Decorator metadata and computed enums depend on types, so for those it reads the whole project, once.
import { dirname, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { fileStamp } from './cache.ts'
import { addFolder } from './inputs.ts'
import { library } from './libraries.ts'
import { definesClassFields, emitsCommonJs, lacksClassFields, unknownSettings } from './project.ts'
import { reexportedSpecifiers, syntaxNeedsOf } from './syntax-needs.ts'
import type * as TypeScript from 'typescript-api'
import type { Inputs } from './inputs.ts'
import type { Project } from './project.ts'

export interface Transformed {
  /** Has an inline source map. */
  readonly code: string
  readonly isCommonJs: boolean
  readonly inputs: Inputs
}

interface Compilation {
  readonly program: TypeScript.Program
  readonly inputs: Inputs
}

/** The settings that affect what the output does. The others concern checking, or where the output goes. */
const relevantOption =
  /^(strict.*|jsx.+|paths|baseUrl|rootDirs|customConditions|esModuleInterop|experimentalDecorators|emitDecoratorMetadata|verbatimModuleSyntax|isolatedModules)$/

/** By their settings. A program takes much memory, and is needed only while an app loads. */
const wholeProjects = new Map<string, Compilation>()

export function releasePrograms(): void {
  wholeProjects.clear()
}

/** @throws {SyntaxError} whose stack names the file and the line */
export function transform(file: string, source: string, project: Project): Transformed {
  const ts = library('typescript-api')
  const parsed = ts.createSourceFile(file, source, ts.ScriptTarget.Latest, true)
  const needs = syntaxNeedsOf(parsed)
  if (project.problem !== undefined && (needs.hasDecorators || needs.hasAmbiguousFields))
    throw unknownSettings(file, needs.hasDecorators ? 'decorators' : 'class fields')
  const isCommonJs = emitsCommonJs(file) && !needs.needsEsModule
  const options = optionsFor(project, isCommonJs)
  const needsTypes =
    needs.hasOuterConstants || (needs.hasDecorators && options.emitDecoratorMetadata === true)
  const { program, inputs } = needsTypes
    ? wholeProject(parsed, project, options)
    : singleFile(parsed, options)
  return { code: emit(program, file), isCommonJs, inputs }
}

/** The file with the code of an import, as the compiler resolves it. */
export function resolveWithCompiler(
  specifier: string,
  importer: string,
  project: Project,
): string | undefined {
  const ts = library('typescript-api')
  const { outDir, rootDir } = project.options
  const options = {
    ...optionsFor(project, false),
    ...ts.convertCompilerOptionsFromJson({ outDir, rootDir }, dirname(project.path ?? '.')).options,
    configFilePath: project.path,
    noDtsResolution: true,
  }
  const mode = emitsCommonJs(importer) ? ts.ModuleKind.CommonJS : ts.ModuleKind.ESNext
  const { resolvedModule } = ts.resolveModuleName(
    specifier,
    importer,
    options,
    ts.sys,
    undefined,
    undefined,
    mode,
  )
  return resolvedModule && resolve(resolvedModule.resolvedFileName)
}

function emit(program: TypeScript.Program, file: string): string {
  const url = pathToFileURL(file).href
  const parsed = program.getSourceFile(file)
  const [mistake] = program.getSyntacticDiagnostics(parsed)
  if (mistake !== undefined) {
    const error = new SyntaxError(
      library('typescript-api').flattenDiagnosticMessageText(mistake.messageText, ' '),
    )
    error.stack = `${String(error)}\n    at ${url}:${mistake.file.getLineAndCharacterOfPosition(mistake.start).line + 1}`
    throw error
  }
  const output = { code: '', map: '{}' }
  program.emit(parsed, (name, text) => void (output[name.endsWith('.map') ? 'map' : 'code'] = text))
  const map = Buffer.from(JSON.stringify({ ...(JSON.parse(output.map) as object), sources: [url] }))
  return output.code.replace(
    /(sourceMappingURL=).*$/,
    `$1data:application/json;base64,${map.toString('base64')}`,
  )
}

function singleFile(root: TypeScript.SourceFile, given: TypeScript.CompilerOptions): Compilation {
  const ts = library('typescript-api')
  const options = { ...given, noLib: true, isolatedModules: false }
  const { host, inputs } = hostFor(root, options)
  host.resolveModuleNameLiterals = (literals, path, _reference, _options, importer) => {
    const needed = reexportedSpecifiers(importer, importer !== root)
    return literals.map(({ text }) =>
      needed.has(text) ? ts.resolveModuleName(text, path, options, host) : { resolvedModule: undefined },
    )
  }
  return { program: ts.createProgram([root.fileName], options, host), inputs }
}

function wholeProject(
  root: TypeScript.SourceFile,
  { path }: Project,
  options: TypeScript.CompilerOptions,
): Compilation {
  const ts = library('typescript-api')
  const key = JSON.stringify([path, options])
  const known = wholeProjects.get(key)
  const copy = known?.program.getSourceFile(root.fileName)
  if (known && copy?.text === root.text && !known.program.isSourceFileFromExternalLibrary(copy)) return known
  const { host, inputs } = hostFor(root, options)
  inputs[resolve(root.fileName)] = fileStamp(root.fileName)
  const included =
    path === undefined
      ? []
      : ts.parseJsonSourceFileConfigFileContent(
          ts.readJsonConfigFile(path, (name) => host.readFile(name)),
          ts.sys,
          dirname(path),
        ).fileNames
  for (const file of [path ?? root.fileName, ...included]) addFolder(inputs, dirname(file))
  const compilation = { program: ts.createProgram([root.fileName, ...included], options, host), inputs }
  wholeProjects.set(key, compilation)
  return compilation
}

/** The host records the files that it reads, and does not parse the root again. */
function hostFor(
  root: TypeScript.SourceFile,
  options: TypeScript.CompilerOptions,
): { host: TypeScript.CompilerHost; inputs: Inputs } {
  const ts = library('typescript-api')
  const inputs: Inputs = {}
  const host = ts.createCompilerHost(options)
  const parse = host.getSourceFile.bind(host)
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeInfo
  host.readFile = (file) => {
    inputs[resolve(file)] = fileStamp(file)
    return ts.sys.readFile(file)
  }
  host.getSourceFile = (file, how) => {
    if (resolve(file) !== resolve(root.fileName)) return parse(file, how)
    return Object.assign(root, typeof how === 'object' && { impliedNodeFormat: how.impliedNodeFormat })
  }
  return { host, inputs }
}

function optionsFor(
  { options, path, pathsFolder }: Project,
  isCommonJs: boolean,
): TypeScript.CompilerOptions {
  // Unlike `commonjs`, the `node` formats keep `import()`.
  const commonJs = /^node/i.test(options.module ?? '') ? 'nodenext' : 'commonjs'
  // For these targets, tsc defines the fields in the constructor, where they can read parameter properties.
  const emulatesFields = definesClassFields(options) && lacksClassFields(options.target)
  const json = {
    ...Object.fromEntries(Object.entries(options).filter(([name]) => relevantOption.test(name))),
    module: isCommonJs ? commonJs : 'preserve',
    // `esnext` would keep standard decorators, which Node.js cannot run.
    target: emulatesFields ? 'es2021' : 'es2024',
    useDefineForClassFields: definesClassFields(options),
    jsx: options.jsx === 'react' ? 'react' : 'react-jsx',
    lib: ['esnext'],
    types: [],
    allowJs: true,
    noCheck: true,
    sourceMap: true,
    newLine: 'lf',
    // A file that is compiled alone reads an imported `const enum` at run time.
    preserveConstEnums: true,
  }
  const converted = library('typescript-api').convertCompilerOptionsFromJson(json, dirname(path ?? '.'))
  return { ...converted.options, pathsBasePath: pathsFolder, suppressOutputPathCheck: true }
}
