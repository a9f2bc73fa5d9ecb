// Starts the real servers behind the connectors, on loopback. A starter returns undefined if it cannot install its server.
import { execFile } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { AwsClient } from 'aws4fetch'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { condaBin, debianProgram, findProgram, freePort, toolsFolder } from '../../support/programs.ts'
import { acceptsConnections, launch } from '../../support/readiness.ts'

export interface Server extends AsyncDisposable {
  /** The options of a connection to it. */
  readonly connection: Record<string, unknown>
}

const run = promisify(execFile)
const newFolder = (): string => mkdtempSync(join(tmpdir(), 'troupe-server-'))

async function postgres(): Promise<Server | undefined> {
  if (postgresBin() === undefined) return undefined
  const server = await startPostgres()
  return { ...server, connection: { url: server.url } }
}

async function mysql(): Promise<Server | undefined> {
  const program = debianProgram('mariadbd', ['mariadb-server-core'])
  if (program === undefined) return undefined
  const [port, folder] = [await freePort(), newFolder()]
  mkdirSync(join(folder, 'shop'))
  const options = `--no-defaults --user=root --skip-grant-tables --bind-address=127.0.0.1 --port=${port} --datadir=${folder}
    --socket=${folder}/socket --pid-file=${folder}/pid --innodb-log-file-size=8M --default-time-zone=+09:00 --sql-mode=`
  const server = await launch(
    [program, ...options.split(/\s+/)],
    async (output) => output.includes('ready for connections'),
    folder,
  )
  return { ...server, connection: { url: `mysql://root@127.0.0.1:${port}/shop` } }
}

async function redis(isCluster = false): Promise<Server | undefined> {
  const bin = condaBin('valkey-server')
  if (bin === undefined) return undefined
  const port = await freePort()
  const password = 'valkey-secret'
  const command = [
    join(bin, 'valkey-server'),
    '--bind',
    '127.0.0.1',
    '--port',
    `${port}`,
    '--save',
    '',
    '--requirepass',
    password,
    ...(isCluster ? ['--cluster-enabled', 'yes', '--cluster-port', `${await freePort()}`] : []),
  ]
  return {
    ...(await launch(command, () => acceptsConnections(port), newFolder())),
    connection: { url: `redis://127.0.0.1:${port}`, password },
  }
}

async function mqtt(): Promise<Server | undefined> {
  const program = debianProgram('mosquitto')
  if (program === undefined) return undefined
  const [port, folder] = [await freePort(), newFolder()]
  writeFileSync(
    join(folder, 'conf'),
    `listener ${port} 127.0.0.1\nallow_anonymous true\nset_tcp_nodelay true\nmax_inflight_messages 5\n`,
  )
  return {
    ...(await launch([program, '-c', 'conf'], () => acceptsConnections(port), folder)),
    connection: { url: `mqtt://127.0.0.1:${port}` },
  }
}

/** TROUPE_TEST_CLICKHOUSE names an empty server to use instead of Debian's, which is old. */
async function clickhouse(): Promise<Server | undefined> {
  const url = process.env['TROUPE_TEST_CLICKHOUSE']
  if (url !== undefined) return { connection: { url }, async [Symbol.asyncDispose]() {} }
  const program = debianProgram('clickhouse-server')
  if (program === undefined) return undefined
  const [port, folder] = [await freePort(), newFolder()]
  copyFileSync('/etc/clickhouse-server/users.xml', join(folder, 'users.xml'))
  writeFileSync(
    join(folder, 'config.xml'),
    `<yandex><logger><console>1</console><level>warning</level></logger><listen_host>127.0.0.1</listen_host>
    <http_port>${port}</http_port><path>${folder}/</path><users_config>users.xml</users_config>
    <timezone>Asia/Tokyo</timezone><mark_cache_size>5368709120</mark_cache_size></yandex>`,
  )
  const server = await launch(
    [program, `--config-file=${folder}/config.xml`],
    () => acceptsConnections(port),
    folder,
  )
  return { ...server, connection: { url: `http://127.0.0.1:${port}` } }
}

async function s3(): Promise<Server | undefined> {
  const bin = condaBin('seaweedfs')
  if (bin === undefined) return undefined
  const flags = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [`-${part}.port`, `-${part}.port.grpc`])
  const ports = await Promise.all(flags.map(freePort))
  const keys = { accessKeyId: 'test', secretAccessKey: 'seaweed-secret' }
  const endpoint = `http://127.0.0.1:${ports[0]}`
  const client = new AwsClient({ ...keys, service: 's3', region: 'us-east-1', retries: 0 })
  const options =
    '-dir=. -ip=127.0.0.1 -s3 -s3.port.iceberg=0 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=100'
  async function canWrite(): Promise<boolean> {
    await client.fetch(`${endpoint}/data`, { method: 'PUT' })
    return (await client.fetch(`${endpoint}/data/ready`, { method: 'PUT', body: 'x' })).ok
  }
  const command = [
    join(bin, 'weed'),
    'server',
    ...options.split(' '),
    ...flags.map((flag, index) => `${flag}=${ports[index]}`),
  ]
  const env = { AWS_ACCESS_KEY_ID: keys.accessKeyId, AWS_SECRET_ACCESS_KEY: keys.secretAccessKey }
  return {
    ...(await launch(command, canWrite, newFolder(), env)),
    connection: { endpoint, bucket: 'data', ...keys },
  }
}

async function kafkaClassPath(): Promise<string> {
  const folder = join(toolsFolder, 'kafka-4.1.0')
  if (!existsSync(join(folder, '.installed'))) {
    mkdirSync(folder, { recursive: true })
    writeFileSync(
      join(folder, 'pom.xml'),
      `<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>broker</artifactId><version>1</version>
      <dependencies><dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId>
      <version>4.1.0</version></dependency></dependencies></project>`,
    )
    await run('mvn', ['-B', '-q', 'dependency:copy-dependencies', '-DoutputDirectory=lib'], { cwd: folder })
    writeFileSync(join(folder, '.installed'), '')
  }
  return join(folder, 'lib/*')
}

async function kafka(): Promise<Server | undefined> {
  if (findProgram('mvn') === undefined) return undefined
  const java = ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', await kafkaClassPath()]
  const [port, controller] = await Promise.all([freePort(), freePort()])
  const folder = newFolder()
  writeFileSync(
    join(folder, 'server.properties'),
    `process.roles=broker,controller
    node.id=1
    controller.quorum.voters=1@127.0.0.1:${controller}
    listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}
    controller.listener.names=CONTROLLER
    log.dirs=${folder}/data
    log.cleaner.enable=false
    num.partitions=3
    offsets.topic.num.partitions=1
    offsets.topic.replication.factor=1
    group.initial.rebalance.delay.ms=0`,
  )
  await run(
    'java',
    [...java, 'kafka.tools.StorageTool', 'format', '-t', 'dHJvdXBlLXRlc3Qta2Fmaw', '-c', 'server.properties'],
    { cwd: folder },
  )
  const server = await launch(
    ['java', ...java, 'kafka.Kafka', 'server.properties'],
    () => acceptsConnections(port),
    folder,
  )
  return { ...server, connection: { brokers: [`127.0.0.1:${port}`] } }
}

export const servers = { postgres, mysql, clickhouse, s3, redis, mqtt, kafka }
