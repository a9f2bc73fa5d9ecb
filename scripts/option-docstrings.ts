// Checks that the options which the manual leaves to the API reference are described there.
import { Modules } from './api-listing.ts'
import { docstringBefore } from './source-tree.ts'
import type { SourceFile } from './source-tree.ts'

const linkedOptions =
  'NodeOptions ClusterOptions StoreOptions ActorSpec MailboxOptions SnapshotOptions SupervisionSpec ChildSpec Backoff EntitySpec EntityOptions StepOptions RetryPolicy QueuedAs'

/** @throws {Error} if an interface is not unique, or an option has no docstring */
export function checkLinkedOptions(files: readonly SourceFile[]): void {
  const modules = new Modules(files)
  for (const name of linkedOptions.split(' ')) {
    const declaration = new RegExp(`^export interface ${name}\\b`, 'm')
    const [source, other] = files.filter(
      ({ path, text }) => /^(runtime|node)\//.test(path) && declaration.test(text),
    )
    if (source === undefined || other !== undefined)
      throw new Error(`There must be exactly one interface ${name}`)
    for (const { file, node } of modules.membersOf(modules.exportsOf(source.path).get(name)))
      if (docstringBefore(file, node) === '')
        throw new Error(`Give ${name}.${file.sourceOf(node['key'])} in ${file.path} a docstring`)
  }
}
