// Architecture rules: layers, the borders of apps, import cycles and determinism. Each returns its violations as `path:line: problem`.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { literalOf, readText, root } from '../../scripts/source-tree.ts'
import { pictures } from './pictures.ts'
import type { Import, SourceFile } from '../../scripts/source-tree.ts'

const topLayers = [
  'runtime',
  'supervisors transports',
  'node',
  'index.ts',
  'actors',
  'scenarios',
  'troupe.ts',
]
const rank = (order: string[], name = '') => order.findIndex((names) => names.split(' ').includes(name))

const queryFolder = 'node/features/queries/'
/** From the picture in the manual, highest first. The wiring is directly in the folder. */
const queryLayers = [
  .../```text\n(.*?)```/s.exec(readText('docs/internals/queries.md'))![1]!.matchAll(/^  (\w+)\/ /gm),
].map(([, name]) => name)

function queryLayerProblem(path: string, target: string): string | undefined {
  if (!target.startsWith(queryFolder)) return undefined
  const placeOf = (file: string): number => queryLayers.indexOf(file.slice(queryFolder.length).split('/')[0])
  if (path.startsWith(queryFolder))
    return placeOf(target) < placeOf(path) ? 'the import goes up inside queries/' : undefined
  const isOpen = target === `${queryFolder}index.ts`
  return isOpen && !path.startsWith('node/features/changes/') ? undefined : 'the import reaches into queries/'
}

/** Lazy imports count like any other, and so do type imports unless a picture allows them. */
export function layers(files: readonly SourceFile[]): string[] {
  return files.flatMap((file) => {
    if (pictures.some((one) => file.path.startsWith(one.folder) && one.rankOf(file.path) < 0))
      return [`${file.path}:1: it is in no layer of docs/internals/architecture.md`]
    return file.imports.flatMap((one) => {
      const problem = layerProblem(file.path, one)
      return problem === undefined ? [] : [`${file.locate(one.node)}: ${problem}: ${one.specifier}`]
    })
  })
}

const usesAppFaults = /^((node\/client\/)?index\.ts|runtime\/faults\/.*|runtime\/handlers\/look-alikes\.ts)$/

function layerProblem(path: string, one: Import): string | undefined {
  const { target, specifier } = one
  if (target === undefined) return undefined
  // Users may read the text of an app's fault, so Troupe's own must come from fault.ts.
  if (target === 'runtime/faults/fault-class.ts' && !one.isTypeOnly && !usesAppFaults.test(path))
    return "the import makes Troupe's faults look like an app's"
  const [from, to] = [path.split('/'), target.split('/')]
  if (from[0] !== to[0]) {
    const theirs = rank(topLayers, to[0])
    if (theirs < 0 || theirs >= rank(topLayers, from[0])) return 'the import does not go down the layers'
    const isUserCode = /^(actors|scenarios\/(?!(testing|stage|sim|chaos|demo)\/))/.test(path)
    return isUserCode && specifier.startsWith('.') ? 'the import bypasses the public API' : undefined
  }
  if (target.startsWith('runtime/cluster/') && from[1] !== 'cluster') return 'the kernel imports the cluster'
  const isCommitStatus = /\/commit-status\/(?!commit-reads\.ts)/.test(target)
  if (isCommitStatus && !path.startsWith('node/cluster/mirrors/'))
    return 'the import bypasses commit-reads.ts'
  const broken = pictures.find((picture) => picture.forbids(path, one))
  return broken === undefined ? queryLayerProblem(path, target) : `the import goes up inside ${broken.folder}`
}

/** The files through which an app may import another one. */
const appEntry = /^actors\/\w+\/(index|demo|authoring|web\/index)\.ts$/
const appOf = (path: string): string | undefined => /^actors\/(?!shared\/)(\w+)\//.exec(path)?.[1]
const appNames = readdirSync(join(root, 'actors')).filter((name) => appOf(`actors/${name}/`) !== undefined)
const appPath = new RegExp(`(^|/)actors/(${appNames.join('|')})(/|$)`)

/** An app imports another app only through an entry file, and `node/` has no path into a particular app. */
export function appBorders(files: readonly SourceFile[]): string[] {
  return files.flatMap((file) => {
    if (file.path.startsWith('node/'))
      return file.nodes
        .filter((node) => appPath.test(literalOf(node) ?? ''))
        .map((node) => `${file.locate(node)}: node/ names an app: ${file.sourceOf(node)}`)
    const own = appOf(file.path)
    return file.imports
      .filter(
        ({ target = '' }) => own !== undefined && (appOf(target) ?? own) !== own && !appEntry.test(target),
      )
      .map(({ node, specifier }) => `${file.locate(node)}: the import reaches into another app: ${specifier}`)
  })
}

/** Lazy imports do not count. Actors of a family may refer to each other's types. */
export function cycles(files: readonly SourceFile[]): string[] {
  const byPath = new Map(files.map((file) => [file.path, file]))
  const found: string[] = []
  const visited = new Set<string>()
  const visit = (file: SourceFile, trail: string[]): void => {
    if (visited.has(file.path)) return
    for (const { target = '', node, isTypeOnly } of file.imports) {
      const next = byPath.get(target)
      if (
        next === undefined ||
        node.type === 'ImportExpression' ||
        (isTypeOnly && file.path.startsWith('actors/'))
      )
        continue
      const start = trail.indexOf(target)
      if (start < 0) visit(next, [...trail, target])
      else found.push(`${file.locate(node)}: import cycle: ${trail.slice(start).join(' → ')}`)
    }
    visited.add(file.path)
  }
  for (const file of files) visit(file, [file.path])
  return found
}

/** Code that the simulator runs. It gets time, randomness, disk, threads and sockets through interfaces. */
const simulated =
  /^(runtime|supervisors|actors\/healing\/(analyze|plan|monitor(?!\/checks))\/|transports\/(?!libp2p|thread)|node\/(cluster(?!\/trust)|hosting|journal|features\/(live-views|projections|rooms))\/|node\/(cluster-system|control-server))/
/** The parts of `trust/` that talk to the cluster. The rest handles keys and files. */
const simulatedTrust =
  /^node\/cluster\/trust\/(shared-trust|revocation-watch|join\/join-(client|endpoint|framing|tokens)|renewal\/(?!renewal\.))/
/** The academy, apart from its pages, its files, its uploads and the modules that draw IDs or seeds. */
const simulatedAcademy =
  /^actors\/academy\/(?!web\/|avatar\/signing|course\/(built-in|scene)|service\/(entity-files|service|upstream)|world\/(avatars|classes|supply))/
/** Identity, apart from its pages, its requests to issuers and the modules that draw secrets or IDs. */
const simulatedIdentity =
  /^actors\/identity\/(?!web\/|external\/(oidc|workloads)\.|store\/(store|replica)|cluster-key|common-|keyring|passwords|policies|tokens|totp)/
/** The gateway, apart from its pages, its sockets and its test servers. */
const simulatedGateway = /^actors\/gateway\/(?!web\/|providers\/provider\.|scripted-provider|demo)/
/** The real implementations of those interfaces. */
const adapters = /\/(system-[\w-]+|worker-bootstrap)\.ts$|^node\/cluster\/local\//

const ambientMember =
  /^(Date\.now|Math\.random|performance\.\w+|AbortSignal\.timeout|Atomics\.wait\w*|crypto\.(getRandomValues|randomUUID)|process\.(hrtime|nextTick))$/
const ambientCall =
  /^(globalThis\.)?(set(Timeout|Interval|Immediate)|queueMicrotask|fetch|Worker|WebSocket|random(Bytes|Int|UUID))$/
const ambientModule =
  /^(node:)?(fs|net|tls|dgram|dns|https?|http2|child_process|worker_threads|perf_hooks|sqlite|timers)(\/|$)/

export function determinism(files: readonly SourceFile[]): string[] {
  return files
    .filter(
      ({ path }) =>
        [simulated, simulatedTrust, simulatedAcademy, simulatedGateway, simulatedIdentity].some((rule) =>
          rule.test(path),
        ) && !adapters.test(path),
    )
    .flatMap((file) => {
      const uses = file.nodes.filter(
        (node) =>
          (node.type === 'MemberExpression' && ambientMember.test(file.sourceOf(node))) ||
          (node.type === 'NewExpression' && file.sourceOf(node) === 'new Date()') ||
          ambientCall.test(file.sourceOf(node['callee'])),
      )
      const imports = file.imports.filter(({ specifier }) => ambientModule.test(specifier))
      return [...uses, ...imports.map(({ node }) => node)].map(
        (node) =>
          `${file.locate(node)}: not deterministic in the simulator: ${file.sourceOf(node).slice(0, 60)}`,
      )
    })
}
