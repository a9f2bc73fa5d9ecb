// The files with which a project of `troupe init` runs on a host.
import { execFile } from 'node:child_process'
import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

export const archiveName = 'troupe.tgz'

export const serviceConfiguration = `apps: [./app.ts]
data: ./troupe-data
# A host sets PORT, and the Dockerfile sets the others. Without them, only this machine can connect.
http: !env \${HTTP_HOST:-127.0.0.1}:\${PORT?}
behindProxy: !env \${PROXY_HOPS?}
# To keep the data in PostgreSQL instead of that folder, uncomment this and set TROUPE_CLUSTER_SECRET.
# store: !env \${DATABASE_URL}
`

const dockerfile = `# See node_modules/troupe/docs/operations/hosts.md.
ARG NODE_IMAGE=node:26-slim

FROM \${NODE_IMAGE} AS build
WORKDIR /opt/app
COPY package.json package-lock.json *.tgz ./
RUN npm ci
COPY . .
RUN npm run build --if-present && npm prune --omit=dev && rm -f *.tgz && chmod -R a+rX .

FROM \${NODE_IMAGE}
RUN install -d -o 1000 -g 1000 -m 0700 /var/lib/troupe
WORKDIR /opt/app
COPY --from=build /opt/app .
ENV NODE_ENV=production PATH=/opt/app/node_modules/.bin:$PATH
# Without PostgreSQL, the service needs a volume here. TROUPE_VOLUME=none lets the data end with the container.
ENV TROUPE_DATA=/var/lib/troupe TROUPE_VOLUME=required
# Another configuration, such as the Helm chart's, applies on top of the project's.
ENV TROUPE_BASE_CONFIG=/opt/app/troupe.yaml
# Only a proxy that terminates TLS may reach this port.
ENV HTTP_HOST=0.0.0.0 PORT=7400 PROXY_HOPS=1
USER 1000:1000
EXPOSE 7400
CMD ["troupe", "serve", "--config", "troupe.yaml"]
`

const dockerignore = `# Secrets and data stay out of the image.
**/.env*
**/*.env
**/.npmrc
**/*.pem
**/*.key
**/*passphrase
**/service.json
**/troupe-data
.git
# The image installs and builds these itself.
**/node_modules
dist
`

export const deployFiles: Readonly<Record<string, string>> = {
  Dockerfile: dockerfile,
  '.dockerignore': dockerignore,
  'exec.cmd':
    '@rem "npm start" uses exec, so that signals reach the service. This stands in for it on Windows.\r\n@%*\r\n',
}

/** Troupe is in no registry, so a project carries its own copy. @returns undefined if npm cannot pack it */
export async function packTroupe(packageRoot: string): Promise<Uint8Array | undefined> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'troupe-pack-'))
  const env = {
    ...process.env,
    npm_config_pack_destination: folder.path,
    npm_config_update_notifier: 'false',
  }
  try {
    // On Windows, npm is a batch file.
    await promisify(execFile)('npm pack --silent --ignore-scripts', { cwd: packageRoot, env, shell: true })
    const [name = ''] = await readdir(folder.path)
    return await readFile(join(folder.path, name))
  } catch {
    return undefined
  }
}
