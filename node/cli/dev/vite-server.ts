// Runs the project's own Vite on loopback. It outlives the app's versions, so that their reloads keep the page's state.
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AddressInfo } from 'node:net'
import type * as Vite from 'vite'

/** The files that Vite denies by default, which a `deny` option replaces. */
const secretFiles = [
  '.env',
  '.env.*',
  '*.{crt,pem,key,p12,pfx,cer,der}',
  '.npmrc',
  '.yarnrc.yml',
  '**/.git/**',
]

export function viteConfigIn(folder: string): string | undefined {
  const [name] = globSync('vite.config.{js,mjs,cjs,ts,mts,cts}', { cwd: folder })
  return name === undefined ? undefined : resolve(folder, name)
}

/** @param hidden files and folders that Vite must neither serve nor watch @throws {Fault} `vite-failed` */
export async function startVite(
  folder: string,
  hidden: readonly string[],
): Promise<{ port: number; close(): Promise<void> }> {
  const configFile = viteConfigIn(folder)
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const globs = hidden
    .map((path) =>
      resolve(path)
        .replaceAll('\\', '/')
        .replaceAll(/[()[\]{}*?!+@]/g, '\\$&'),
    )
    .flatMap((path) => [path, `${path}/**`])
  try {
    const url = pathToFileURL(createRequire(join(resolve(folder), 'package.json')).resolve('vite')).href
    const { createServer: createVite } = (await import(url)) as typeof Vite
    const vite = await createVite({
      ...(configFile !== undefined && { configFile }),
      clearScreen: false,
      plugins: [{ name: 'troupe-root', config: ({ root = '.' }) => ({ root: resolve(folder, root) }) }],
      server: {
        middlewareMode: true,
        // The page loads its modules through the node, and its updates directly.
        hmr: { server, host: '127.0.0.1', clientPort: port },
        fs: { deny: [...secretFiles, ...globs] },
        watch: { ignored: globs },
      },
    })
    // Vite replaces its middlewares when its configuration changes.
    server.on('request', (request, response) => vite.middlewares(request, response))
    return {
      port,
      async close() {
        await vite.close()
        server.close().closeAllConnections()
      },
    }
  } catch (error) {
    server.close()
    const [reason] = String(error).split('\nRequire stack')
    throw new Fault('vite-failed', `Cannot start Vite in "${folder}": ${reason}`, {
      hint: 'Run "npm install --save-dev vite", fix its configuration, or pass --no-vite.',
    })
  }
}
