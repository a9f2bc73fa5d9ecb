// The confined process that runs a Python transform. It may not read other modules of this package.
import { constants } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type * as Pyodide from 'pyodide'

const driver = `
import decimal, json, traceback

def load(text):
    global call
    request = json.loads(text)
    scope = {'__name__': 'transform'}
    exec(compile(request['source'], 'transform.py', 'exec'), scope)
    function = scope['transform']
    call = function if function.__code__.co_argcount == 1 else lambda row: function(row, request['params'])

def parse_float(text):
    return float(text) if decimal.Decimal(repr(float(text))) == decimal.Decimal(text) else decimal.Decimal(text)

def text_of(value, place):
    # Dates, UUIDs and the like define their text. For other objects, str only describes them.
    if type(value).__str__ is object.__str__ or isinstance(value, (bytes, bytearray, BaseException)):
        raise TypeError(f'{place} is of type {type(value).__name__}; return dicts, lists, strings and numbers')
    return str(value)

def encode_dict(value, place):
    entries = {}
    for key, item in value.items():
        is_plain = key is None or isinstance(key, (str, int, float))
        name = json.dumps(str(key) if is_plain else text_of(key, 'a key of ' + place))
        if name in entries:
            raise ValueError(f'{place} has two keys that are both written as {name}')
        entries[name] = name + ':' + encode(item, name)
    return '{' + ','.join(entries.values()) + '}'

def encode(value, place='the result'):
    if value is None or isinstance(value, (str, int, float)):
        return json.dumps(value)
    if isinstance(value, dict):
        return encode_dict(value, place)
    if isinstance(value, (list, tuple)) or hasattr(value, '__next__'):
        return '[' + ','.join(encode(item, place) for item in value) + ']'
    if isinstance(value, decimal.Decimal):
        return format(value, 'f') if value.is_finite() else json.dumps(float(value))
    return json.dumps(text_of(value, place))

def transform_row(row):
    try:
        return '{"value":' + encode(call(row)) + '}'
    except Exception as error:
        return encode({'error': traceback.format_exception_only(error)[-1].strip()})

def transform_rows(text):
    return '[' + ','.join(map(transform_row, json.loads(text, parse_float=parse_float))) + ']'
`

// Pyodide reads these constants through an API that the permission model disables. The model does not cover signals.
Object.assign(process, {
  binding: () => ({ fs: constants }),
  kill: undefined,
  _kill: undefined,
  _debugProcess: undefined,
})

const printed: string[] = []
function print(line: string): void {
  if (printed.length < 20) printed.push(line.slice(0, 500))
}

const { loadPyodide } = (await import(pathToFileURL(process.argv[2] ?? '').href)) as typeof Pyodide
const python = await loadPyodide({ jsglobals: Object.create(null) as object, stdout: print, stderr: print })
python.runPython(driver)

// Python polls this buffer, so an endless loop ends when the node is killed.
const parentId = process.ppid
let polls = 0
const orphanCheck = Object.defineProperty({}, 0, {
  get: () => (++polls % 1000 === 0 && process.ppid !== parentId ? process.exit(1) : 0),
  set() {},
})
python.setInterruptBuffer(orphanCheck as Uint8Array)

process.on('message', ({ name, text }: { name: string; text: string }) => {
  try {
    const run = python.runPython(name) as (text: string) => string
    process.send?.({ text: run(text), printed: printed.splice(0) })
  } catch (error) {
    const lines = String(error).trim().split('\n')
    const place = lines.findLast((line) => line.includes('"transform.py"'))?.trim()
    process.send?.({
      error: `${lines.at(-1)}${place === undefined ? '' : ` (${place})`}`,
      printed: printed.splice(0),
    })
  }
})
