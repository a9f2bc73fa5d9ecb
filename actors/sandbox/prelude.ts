// The JavaScript that runs inside QuickJS before a script. It is not trusted: the host enforces every limit.

/** Evaluates to a function that takes the host callback and returns the entry points in the order of `entries`. */
export const prelude: string = `(host) => {
  'use strict'
  const { parse, stringify } = JSON
  const global = globalThis
  const globalEval = eval
  const NativePromise = Promise
  const builtIns = new Set(Object.getOwnPropertyNames(global))
  let exported, seed = 0, hasMemory = false, isPending = false, isFailed = false, result

  Math.random = () => {
    seed = (seed + 0x9e3779b9) | 0
    let bits = Math.imul(seed ^ (seed >>> 16), 0x85ebca6b)
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
    return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32
  }

  const show = (value) => {
    try {
      return typeof value === 'object' && !(value instanceof Error) ? stringify(value) : String(value)
    } catch {
      return '[object]'
    }
  }
  const log = (...values) => void host(stringify([null, values.map(show).join(' ')]))
  global.console = { log, info: log, warn: log, error: log, debug: log }

  const grant = (name) => {
    const path = name.split('.')
    builtIns.add(path[0])
    const last = path.pop()
    const owner = path.reduce((parent, key) => (parent[key] ??= {}), global)
    owner[last] = (...args) => {
      const { value, error } = parse(host(stringify([name, args])))
      if (error) throw Object.assign(new Error(error.message), { code: error.code })
      return value
    }
  }

  // Top-level let and const are not properties of the global object, so they need a compiled getter.
  const getters = Object.create(null)
  const find = (name) => {
    try {
      if (exported) return exported[name]
      if (!getters[name]) {
        if (builtIns.has(name) || name in {} || !/^[\\p{ID_Start}_$][\\p{ID_Continue}$]*$/u.test(name)) return undefined
        getters[name] = globalEval('() => ' + name)
      }
      return getters[name]()
    } catch {
      return undefined
    }
  }

  const fail = (error) => {
    isPending = false
    isFailed = true
    result = error
  }
  const settle = (value) => {
    isFailed = false
    result = value
    isPending = value instanceof NativePromise
    if (isPending) value.then(settle, fail)
  }
  const setUp = (json) => {
    const options = parse(json)
    options.capabilities.forEach(grant)
    seed = options.seed
    if ('input' in options) global.input = options.input
  }
  const call = (json) => {
    const request = parse(json)
    const target = find(request[0])
    if (typeof target !== 'function') return fail(find)
    seed = request[2]
    hasMemory = request.length > 3
    if (hasMemory) global.memory = request[3]
    settle(target.apply(undefined, request[1]))
  }
  const has = (name) => {
    hasMemory = false
    settle(typeof find(name) === 'function')
  }
  const keepExports = () => {
    if (!isFailed) [exported, result] = [result, undefined]
  }
  const finish = () => {
    const value = result
    result = undefined
    if (isFailed) {
      if (value === find) return '{"isMissing":true}'
      return stringify({ error: show(value).slice(0, 1000), stack: String(value?.stack).slice(0, 1000) })
    }
    if (isPending) return '{"error":"the returned promise never settles"}'
    return '{"value":' + (stringify(value) ?? 'null,"isUndefined":true') +
      (hasMemory ? ',"memory":' + (stringify(global.memory) ?? 'null') + '}' : '}')
  }
  return [setUp, call, has, settle, fail, keepExports, finish]
}`

export const entries = ['setUp', 'call', 'has', 'settle', 'fail', 'keepExports', 'finish'] as const
export type Entry = (typeof entries)[number]
