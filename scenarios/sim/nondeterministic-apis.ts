// The nondeterministic APIs blocked during a simulation: time, randomness, timers, disk and network.

export interface NondeterministicApi {
  /** Display name, such as `Date.now` or `node:fs.readFileSync`. */
  readonly name: string
  readonly holder: object
  readonly member: string
}

/** By owning object. Immediates and microtasks are allowed because their order is deterministic. */
const ofGlobals: Readonly<Record<string, string>> = {
  globalThis: 'Date setTimeout setInterval fetch WebSocket EventSource',
  Date: 'now',
  'Temporal.Now': 'instant plainDateTimeISO zonedDateTimeISO plainDateISO plainTimeISO',
  performance: 'now mark',
  process: 'hrtime uptime',
  'process.hrtime': 'bigint',
  AbortSignal: 'timeout',
  Atomics: 'wait waitAsync',
  Math: 'random',
  crypto: 'randomUUID getRandomValues',
  'crypto.subtle':
    'generateKey importKey exportKey deriveKey deriveBits wrapKey unwrapKey digest sign verify encrypt decrypt',
}

/** By Node.js module. Pure functions such as `createHash` and `isIP` are allowed. */
const ofModules: Readonly<Record<string, RegExp>> = {
  timers: /^set(Timeout|Interval)$/,
  'timers/promises': /^set(Timeout|Interval)$/,
  crypto: /^(random|generate|getRandomValues|scrypt$|pbkdf2$|hkdf$)/,
  fs: /^[a-z]/,
  'fs/promises': /^[a-z]/,
  net: /^(connect|createConnection)$/,
  tls: /^connect$/,
  http: /^(request|get)$/,
  https: /^(request|get)$/,
  http2: /^connect$/,
  dgram: /^createSocket$/,
  dns: /^(lookup|resolve|reverse)/,
  'dns/promises': /^(lookup|resolve|reverse)/,
  child_process: /^[a-z]/,
  worker_threads: /^Worker$/,
}

/** The listed APIs that exist in this Node.js version. */
export function nondeterministicApis(): NondeterministicApi[] {
  const globals = Object.entries(ofGlobals).flatMap(([place, members]) => {
    const holder = found(place)
    const prefix = holder === globalThis ? '' : `${place}.`
    return members.split(' ').flatMap((member) => patchableApi(holder, member, prefix))
  })
  const modules = Object.entries(ofModules).flatMap(([name, members]) => {
    const holder = process.getBuiltinModule(`node:${name}`)
    const own = Object.keys(holder ?? {}).filter((member) => members.test(member))
    return own.flatMap((member) => patchableApi(holder, member, `node:${name}.`))
  })
  const { Server, Socket } = process.getBuiltinModule('node:net')
  const { scheduler } = process.getBuiltinModule('node:timers/promises')
  const methods = [
    // These also cover HTTP and TLS.
    ...patchableApi(Server.prototype, 'listen', 'Server.'),
    ...patchableApi(Socket.prototype, 'connect', 'Socket.'),
    ...patchableApi(scheduler, 'wait', 'scheduler.'),
  ]
  return [...globals, ...modules, ...methods]
}

function found(place: string): unknown {
  return place
    .split('.')
    .reduce<unknown>((holder, key) => (holder as Record<string, unknown> | undefined)?.[key], globalThis)
}

/** Empty if the function is missing or cannot be replaced. */
function patchableApi(holder: unknown, member: string, prefix: string): NondeterministicApi[] {
  const isHolder = (typeof holder === 'object' && holder !== null) || typeof holder === 'function'
  if (!isHolder || typeof Reflect.get(holder, member) !== 'function') return []
  if (Object.getOwnPropertyDescriptor(holder, member)?.configurable === false) return []
  return [{ name: `${prefix}${member}`, holder, member }]
}
