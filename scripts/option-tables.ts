// Fills the option tables of a hand-written page from the docstrings of the source. A line `<!-- Options: A, retry.B -->`
// is followed by the members of the interface A, and then by those of B with the prefix `retry.`.
import { Modules } from './api-listing.ts'
import { summaryOf } from './api-reference.ts'
import { docstringBefore } from './source-tree.ts'
import type { SourceFile } from './source-tree.ts'

export const pagesWithOptions: readonly string[] = ['docs/reference/configuration.md']

/** The manual leaves these options to the API reference, so each needs a docstring. */
const linkedOptions =
  'NodeOptions StoreOptions ActorSpec MailboxOptions SnapshotOptions SupervisionSpec ChildSpec Backoff EntitySpec EntityOptions StepOptions RetryPolicy QueuedAs'

/** @throws {Error} if an interface is not unique, or an option has no docstring */
export function checkLinkedOptions(files: readonly SourceFile[]): void {
  for (const name of linkedOptions.split(' ')) rowsOf(name, files)
}

/** @throws {Error} if an interface is not unique, or an option has no docstring */
export function withOptionTables(page: string, files: readonly SourceFile[]): string {
  return page.replaceAll(
    /^(<!-- Options: (.*) -->)\n(?:\n(?:\|.*\n)+)?/gm,
    (_table, marker: string, list: string) => {
      const rows = list.split(', ').flatMap((item) => rowsOf(item, files))
      return [marker, '', '| Option | Meaning |', '| --- | --- |', ...rows, ''].join('\n')
    },
  )
}

function rowsOf(item: string, files: readonly SourceFile[]): string[] {
  const prefix = item.slice(0, item.lastIndexOf('.') + 1)
  const name = item.slice(prefix.length)
  const declaration = new RegExp(`^export interface ${name}\\b`, 'm')
  const [source, other] = files.filter(
    ({ path, text }) => /^(runtime|node)\//.test(path) && declaration.test(text),
  )
  if (source === undefined || other !== undefined)
    throw new Error(`There must be exactly one interface ${name}`)
  const modules = new Modules(files)
  return modules.membersOf(modules.exportsOf(source.path).get(name)).flatMap(({ file, node }) => {
    const [option, docstring] = [file.sourceOf(node['key']), docstringBefore(file, node)]
    if (docstring === '') throw new Error(`Give ${name}.${option} in ${file.path} a docstring`)
    return docstring.includes('@internal')
      ? []
      : `| \`${prefix}${option}\` | ${summaryOf(docstring).replaceAll('|', '\\|')} |`
  })
}
