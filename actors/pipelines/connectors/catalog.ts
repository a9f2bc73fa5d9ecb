// The options and guarantees of the built-in connectors, and the registry of all connectors.
import { Fault } from 'troupe'
import type { FormatName } from '../formats/formats.ts'
import type { Connector, OptionSpec } from './connector.ts'

type Options = Connector['options']

const required = (type: OptionSpec['type'], summary: string): OptionSpec => ({
  type,
  summary,
  isRequired: true,
})
const onRead = (type: OptionSpec['type'], summary: string): OptionSpec => ({ type, summary, scope: 'read' })
const setting = (summary: string): OptionSpec => ({ type: 'text', summary, scope: 'connection' })
const address = (summary: string): OptionSpec => ({ ...setting(summary), isRequired: true })

/** Options of every source. */
export const sourceOptions: Options = {
  types: onRead('map', 'types by column name, or * for the other columns'),
  cursor: onRead('text', 'an increasing column; each run reads the rows that are new by it'),
  cursorLookBack: onRead(
    'count',
    'how far below the highest value rows are read again: seconds (default 3600), or units of a number (default 10000)',
  ),
  cursorKey: onRead('list', 'the columns that, with the cursor, identify a row that was read; default: all'),
  cursorCheck: onRead(
    'boolean',
    'compare the keys of the whole source to find late rows; default true, except with cursorParam',
  ),
  onEdit: {
    ...onRead(
      'text',
      'what the cursor does after an edit of the query or of later tasks; by default, an appending sink fails the run',
    ),
    choices: ['continue', 'restart'],
  },
  hide: onRead('list', 'columns whose values the pipeline agents never show to a model'),
  cursorInclusive: onRead('boolean', 'also read the rows with the last value again'),
}

const login: Options = {
  username: setting('user name'),
  password: { ...setting('password'), isSecret: true },
}
const encoding = onRead('text', 'such as windows-1251; default UTF-8. A byte order mark overrides it')
const records = onRead('text', 'the path of the list of records, such as data.items')
const batchRows = onRead('count', 'the number of messages or changes after which a run stops reading')
const severalFiles: Options = {
  onlyNew: onRead('boolean', 'read only the files that earlier runs have not read'),
  series: onRead('boolean', 'count a copy of a file once, and fail if a file lacks a used column'),
  fileColumn: onRead('text', "a column to add, with the name of each row's file"),
  rename: onRead('map', 'the name to use for each column that some files call otherwise'),
  encodings: onRead('map', 'the encoding of each file that differs from the others, by its name'),
}
const onGap: OptionSpec = {
  ...onRead('text', 'what to do if the broker has dropped unread messages; default fail'),
  choices: ['fail', 'warn'],
}
const replace: OptionSpec = {
  type: 'text',
  summary: 'a file is replaced',
  scope: 'write',
  choices: ['replace'],
}

const sheet: Options = {
  header: { type: 'boolean', summary: 'whether the first row has the column names; default true' },
  skipRows: onRead('count', 'rows above the header; detected by default'),
  footerRows: onRead('count', 'rows to ignore at the end'),
  decimal: { ...onRead('text', 'the decimal separator'), choices: ['.', ','] },
  dateOrder: {
    ...onRead('text', 'the order in dates such as 01/02/2024'),
    choices: ['day-first', 'month-first'],
  },
}

const formatOptions: Readonly<Record<FormatName, Options>> = {
  csv: {
    ...sheet,
    encoding,
    delimiter: { type: 'text', summary: 'the field separator; detected by default' },
    quote: onRead('text', 'the character that encloses fields, or none; detected by default'),
    escape: onRead('text', 'the character before a quote within a field, or none; detected by default'),
    comment: onRead('text', 'the start of lines to ignore, such as #'),
    escapeFormulas: {
      type: 'boolean',
      summary: "put ' before text that looks like a formula",
      scope: 'write',
    },
  },
  json: { encoding, records },
  jsonl: { encoding },
  parquet: {},
  xlsx: { ...sheet, sheet: { type: 'text', summary: 'the name of the sheet' } },
}

const tableSink: Options = {
  mode: { ...required('text', 'how to write'), scope: 'write', choices: ['replace', 'append', 'upsert'] },
  key: { type: 'list', summary: 'the columns that identify a row, for upsert', scope: 'write' },
  scope: {
    type: 'map',
    summary: 'column values of the rows that this load owns; default all rows',
    scope: 'write',
  },
  version: {
    type: 'text',
    summary: 'for upsert, the column whose highest value wins; default the cursor',
    scope: 'write',
  },
  convert: {
    type: 'list',
    summary: 'the columns that may change their type although their values then lose their written form',
    scope: 'write',
  },
}

export const hasLoadRule = ({ options }: Connector): boolean => options['scope'] === tableSink['scope']

/** An incremental source whose first read has all current rows. */
export const hasSnapshot = ({ name }: Connector): boolean => name === 'postgres-cdc' || name === 'entities'
export const capturesChanges = (connector: Connector | undefined): boolean =>
  connector !== undefined && (hasSnapshot(connector) || connector.name.endsWith('-cdc'))

const parent: OptionSpec = {
  type: 'list',
  summary: 'for upsert, the part of the key that names a parent, whose stored rows are replaced',
  scope: 'write',
}

const tableOrQuery: Options = {
  table: { type: 'text', summary: 'the name of the table' },
  query: onRead('sql', 'a read-only query, instead of a table'),
}
const postgresServer: Options = { url: address('such as postgres://host:5432/database'), ...login }
const schema: OptionSpec = { type: 'text', summary: 'default public' }

const fileGuarantees = { read: 'The whole file', write: 'Exactly once: the file is replaced atomically' }
const databaseGuarantees = { read: 'A consistent snapshot', write: 'Exactly once, in one transaction' }

function file(name: FormatName, title: string): Connector {
  return {
    name,
    title,
    isLocal: true,
    guarantees: fileGuarantees,
    options: {
      path: required('path', 'the file; * in its name reads several'),
      mode: replace,
      ...severalFiles,
      ...formatOptions[name],
    },
    load: async () => (await import('./files.ts')).fileDriver(name),
  }
}

const builtIn: readonly Connector[] = [
  file('csv', 'CSV'),
  file('json', 'JSON'),
  file('jsonl', 'JSON Lines'),
  file('parquet', 'Parquet'),
  file('xlsx', 'Excel workbook'),
  {
    name: 'sqlite',
    title: 'SQLite',
    isLocal: true,
    guarantees: databaseGuarantees,
    options: {
      path: { ...address('the database file'), type: 'path' },
      table: required('text', 'the name of the table or view'),
      ...tableSink,
      parent,
    },
    load: async () => (await import('./sqlite.ts')).sqlite,
  },
  {
    name: 'duckdb',
    title: 'DuckDB',
    isLocal: true,
    guarantees: databaseGuarantees,
    options: {
      path: { ...address('the database file'), type: 'path' },
      schema: { type: 'text', summary: 'default main' },
      table: required('text', 'the name of the table or view'),
      ...tableSink,
      parent,
    },
    load: async () => (await import('./duckdb/driver.ts')).duckdb,
  },
  {
    name: 'entities',
    title: 'Troupe entities',
    isIncremental: true,
    guarantees: {
      read: 'The latest state or the deletion of each changed entity',
      write: 'One idempotent message for each row of a run',
    },
    options: {
      url: address('the URL of the service'),
      token: { ...address('a token that may export the states, or send the message'), isSecret: true },
      type: required('text', 'the entity type'),
      fields: { type: 'list', summary: 'the fields to read, or the columns to send; default all' },
      message: { ...required('text', 'the message to send'), scope: 'write' },
      entityKey: { ...required('text', 'the column with the key of the entity'), scope: 'write' },
      idempotencyKey: {
        type: 'list',
        summary: 'the columns that identify a message across runs',
        scope: 'write',
      },
    },
    load: async () => (await import('./entities/driver.ts')).entities,
  },
  {
    name: 'postgres',
    title: 'PostgreSQL',
    guarantees: databaseGuarantees,
    options: { ...postgresServer, schema, ...tableOrQuery, ...tableSink, parent },
    load: async () => (await import('./postgres/driver.ts')).postgres,
  },
  {
    name: 'postgres-cdc',
    title: 'PostgreSQL change capture',
    isIncremental: true,
    guarantees: { read: 'Exactly once: a snapshot, then the changes of whole transactions' },
    options: {
      ...postgresServer,
      schema,
      table: required('text', 'a table with a primary key'),
      batchRows,
      publication: onRead('text', 'an existing publication with the table; by default the task creates one'),
    },
    load: async () => (await import('./postgres/cdc.ts')).postgresCdc,
  },
  {
    name: 'mysql',
    title: 'MySQL and MariaDB',
    guarantees: databaseGuarantees,
    options: {
      url: address('such as mysql://host:3306/database'),
      ...login,
      tls: { ...setting('connect with TLS, and check the certificate'), type: 'boolean' },
      ...tableOrQuery,
      ...tableSink,
      parent,
    },
    load: async () => (await import('./mysql/driver.ts')).mysql,
  },
  {
    name: 'clickhouse',
    title: 'ClickHouse',
    guarantees: {
      read: 'The result of one query',
      write: 'Replace and upsert are idempotent; append is at least once',
    },
    options: {
      url: address('such as http://host:8123'),
      database: setting('the name of the database'),
      ...login,
      ...tableOrQuery,
      ...tableSink,
      parent,
    },
    load: async () => (await import('./clickhouse/driver.ts')).clickhouse,
  },
  {
    name: 's3',
    title: 'S3',
    guarantees: fileGuarantees,
    options: {
      endpoint: address('the URL of the service'),
      bucket: address('the name of the bucket'),
      region: setting('default us-east-1'),
      accessKeyId: address('the access key'),
      secretAccessKey: { ...address('the secret key'), isSecret: true },
      sessionToken: { ...setting('the token of temporary credentials'), isSecret: true },
      path: required('text', 'the object key; * in its name reads several'),
      format: { type: 'text', summary: 'default: by the extension', choices: Object.keys(formatOptions) },
      mode: replace,
      ...severalFiles,
      ...formatOptions.csv,
      ...formatOptions.json,
      ...formatOptions.xlsx,
    },
    load: async () => (await import('./files.ts')).s3,
  },
  {
    name: 'http',
    title: 'HTTP API',
    guarantees: {
      read: 'Every page, without a snapshot',
      write: 'At least once, with an Idempotency-Key header',
    },
    options: {
      url: address('the base URL'),
      token: { ...setting('a bearer token'), isSecret: true },
      headers: { ...setting('further request headers'), type: 'map', isSecret: true },
      oauthUrl: setting('the token endpoint for OAuth client credentials'),
      clientId: setting('the OAuth client'),
      clientSecret: { ...setting('its secret'), isSecret: true },
      oauthScope: setting('the scopes to request, separated by spaces'),
      path: { type: 'text', summary: 'a path below the base URL' },
      search: { type: 'map', summary: 'query parameters; a list repeats its parameter', values: 'lists' },
      body: { ...onRead('map', 'JSON to send with POST instead of GET'), values: 'json' },
      encoding,
      records,
      next: onRead('text', 'the path of the next URL or page token; detected by default'),
      paging: { ...onRead('text', 'none reads only the first page'), choices: ['auto', 'none'] },
      checkTotal: onRead('boolean', 'fail if the API reports more records than its pages have; default true'),
      tokenParam: onRead('text', 'the query parameter for the page token'),
      pageParam: onRead('text', 'the query parameter for the page number'),
      offsetParam: onRead('text', 'the query parameter for the number of records read'),
      cursorParam: onRead('text', 'the query parameter for the last value of the cursor'),
      cursorFilter: onRead('text', 'the text to send in cursorParam, such as "Modified ge {cursor}"'),
    },
    load: async () => (await import('./http/driver.ts')).http,
  },
  {
    name: 'http-file',
    title: 'File at a URL',
    guarantees: { read: 'The whole file, in each run' },
    options: {
      url: address('the URL of the file'),
      format: {
        ...address("the file's format; default: by the extension in the URL"),
        choices: Object.keys(formatOptions),
      },
      token: { ...setting('a bearer token'), isSecret: true },
      headers: { ...setting('further request headers'), type: 'map', isSecret: true },
      path: onRead('text', 'a path below the URL'),
      ...formatOptions.csv,
      ...formatOptions.json,
      ...formatOptions.xlsx,
    },
    load: async () => (await import('./http/file.ts')).httpFile,
  },
  {
    name: 'kafka',
    title: 'Kafka',
    isBroker: true,
    isIncremental: true,
    guarantees: { read: 'Exactly once, by stored offsets', write: 'At least once, with a troupe-id header' },
    options: {
      brokers: { ...address('host:port of each broker'), type: 'list' },
      tls: { ...setting('connect with TLS'), type: 'boolean' },
      mechanism: { ...setting('the SASL mechanism'), choices: ['plain', 'scram-sha-256', 'scram-sha-512'] },
      ...login,
      topic: required('text', 'the name of the topic'),
      key: { type: 'list', summary: 'the columns of the message key', scope: 'write' },
      compression: {
        type: 'text',
        summary: 'the codec of written batches (default: none)',
        scope: 'write',
        choices: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
      },
      batchRows,
      onGap,
    },
    load: async () => (await import('./brokers/kafka.ts')).kafka,
  },
  {
    name: 'redis',
    title: 'Redis Streams',
    isBroker: true,
    isIncremental: true,
    guarantees: {
      read: 'Exactly once, by the stored entry id',
      write: 'Exactly once, for retries within 7 days',
    },
    options: {
      url: address('such as redis://host:6379'),
      ...login,
      stream: required('text', 'its key'),
      onGap,
      batchRows,
    },
    load: async () => (await import('./brokers/redis.ts')).redis,
  },
  {
    name: 'mqtt',
    title: 'MQTT',
    isBroker: true,
    isIncremental: true,
    guarantees: { read: 'At least once, from the first run on', write: 'At least once (QoS 1)' },
    options: {
      url: address('such as mqtt://host:1883'),
      ...login,
      topic: required('text', 'the topic; a source may use wildcards'),
      listenMs: onRead('count', 'how long a run receives messages; default 2000'),
    },
    load: async () => (await import('./brokers/mqtt.ts')).mqtt,
  },
]

const registry = new Map(builtIn.map((connector) => [connector.name, connector]))

/** Adds a connector. Call it at the top level of an app or of a TypeScript pipeline. */
export function registerConnector(connector: Connector): void {
  registry.set(connector.name, connector)
}

export function listConnectors(): Connector[] {
  return [...registry.values()]
}

export function getConnector(name: string): Connector {
  const connector = registry.get(name)
  if (connector !== undefined) return connector
  throw new Fault('connector-unknown', `There is no connector "${name}"`, {
    hint: `Use one of ${[...registry.keys()].join(', ')}.`,
  })
}
