// Replaces the kubelet: runs each pod's command, variables and volumes as a process on its own loopback address.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { troupeArgs } from '../support/serve.ts'

export function runPods(plane, namespace) {
  const base = `/api/v1/namespaces/${namespace}`
  const running = new Map()
  const exitCodes = []
  const log = []
  const stop = new AbortController()
  let starts = 0

  async function filesOf(pod, { configMap, serviceAccountToken, projected }) {
    if (configMap) return (await plane.api('GET', `${base}/configmaps/${configMap.name}`)).data
    if (serviceAccountToken)
      return { [serviceAccountToken.path]: await plane.accountToken(namespace, pod.spec.serviceAccountName) }
    return Object.assign(
      {},
      ...(await Promise.all((projected?.sources ?? []).map((source) => filesOf(pod, source)))),
    )
  }

  async function valueOf({ value, valueFrom }, env, fields) {
    if (value !== undefined) return value.replaceAll(/\$\((\w+)\)/g, (all, name) => env[name] ?? all)
    if (valueFrom.fieldRef) return fields[valueFrom.fieldRef.fieldPath]
    const { name, key } = valueFrom.secretKeyRef
    return Buffer.from((await plane.api('GET', `${base}/secrets/${name}`)).data[key], 'base64').toString()
  }

  async function start(pod) {
    const { name, uid } = pod.metadata
    const [container] = pod.spec.containers
    if (container.command.join(' ') !== 'troupe') throw new Error('The image has no such program')
    const [ip, root] = [`127.0.1.${++starts}`, plane.file(uid)]
    const mounts = container.volumeMounts.filter(({ mountPath }) => mountPath !== '/tmp')
    const mountPaths = new RegExp(mounts.map(({ mountPath }) => mountPath).join('|'), 'g')
    const localize = (text) => text.replaceAll('0.0.0.0', ip).replaceAll(mountPaths, (path) => root + path)
    for (const mount of mounts) {
      mkdirSync(root + mount.mountPath, { recursive: true })
      const files = await filesOf(
        pod,
        pod.spec.volumes.find((volume) => volume.name === mount.name),
      )
      for (const [file, text] of Object.entries(files))
        writeFileSync(join(root, mount.mountPath, file), localize(text))
    }
    const env = {
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: String(plane.port),
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? plane.file('compile-cache'),
    }
    const fields = { 'metadata.name': name, 'spec.nodeName': `host-of-${name}`, 'status.podIP': ip }
    for (const variable of container.env) env[variable.name] = localize(await valueOf(variable, env, fields))
    const child = spawn(process.execPath, [...troupeArgs, ...container.args.map(localize)], {
      env,
      cwd: root,
    })
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => log.push(`${name}: ${chunk}`))
    const exit = once(child, 'exit').then(([code]) => {
      exitCodes.push(code)
      return running.delete(name)
    })
    const { containerPort } = container.ports.find(
      (port) => port.name === container.readinessProbe.httpGet.port,
    )
    running.set(name, { uid, child, exit, container, url: `http://${ip}:${containerPort}` })
    await plane.api('PATCH', `${base}/pods/${name}/status`, {
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    })
  }

  async function reconcile() {
    const { items } = await plane.api('GET', `${base}/pods`)
    for (const { uid, child } of running.values())
      if (!child.killed && !items.some(({ metadata }) => metadata.uid === uid)) child.kill('SIGTERM')
    for (const pod of items) if (!running.has(pod.metadata.name)) await start(pod)
  }

  const loop = (async () => {
    while (!stop.signal.aborted) {
      await reconcile().catch((error) => log.push(`${error}\n`))
      await sleep(500)
    }
  })()

  return {
    exitCodes,
    output: () => log.join(''),
    /** The pods whose probes all succeed. */
    async ready() {
      const ready = []
      for (const { url, container } of running.values()) {
        const probes = [container.startupProbe, container.livenessProbe, container.readinessProbe]
        const responses = await Promise.allSettled(probes.map(({ httpGet }) => fetch(url + httpGet.path)))
        if (responses.every(({ value }) => value?.ok)) ready.push({ url, image: container.image })
      }
      return ready
    },
    async [Symbol.asyncDispose]() {
      stop.abort()
      await loop
      for (const { child, exit } of running.values()) {
        child.kill('SIGKILL')
        await exit
      }
    },
  }
}
