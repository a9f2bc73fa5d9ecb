// Commands that check, deploy, read and roll back an avatar's code.
import { Fault, param } from 'troupe'
import { checkCode } from '../avatar/actor.ts'
import { parseAvatarFile } from '../avatar/export-file.ts'
import { codeHash, readCode } from '../avatar/program.ts'
import { avatarPath } from '../avatar/protocol.ts'
import { grader, graderOptions, graderPath } from '../course/grader.ts'
import { showGrades } from '../course/grading.ts'
import { clean, fail, nameKey } from '../text.ts'
import { createAvatar, findVersion, ownAvatar, retainedVersions } from '../world/avatars.ts'
import { lessonsOf, lessonsToCheck, rewardLesson, workOf } from '../world/course.ts'
import { checkStorage, quotaOf, storageBytes } from '../world/users.ts'
import { summarizeAvatar } from '../world/views.ts'
import { operation } from './operation.ts'
import { avatarName, codeFile, versionOption } from './parameters.ts'
import type { Contents } from '../avatar/actor.ts'
import type { AvatarFile } from '../avatar/export-file.ts'
import type { CodeReport } from '../course/grading.ts'
import type { Code } from '../avatar/protocol.ts'
import type { Avatar, CodeVersion } from '../world/records.ts'
import type { Operation, OperationContext } from './operation.ts'

async function grade(
  code: Code,
  owner: string,
  { coordinator, world, user }: OperationContext,
  lesson?: string,
): Promise<CodeReport> {
  const { node, deployLimiter } = coordinator
  if (!user.isAdmin) deployLimiter.take(user.id)
  const request = {
    code,
    lessons: lessonsToCheck(
      lessonsOf(world, owner === user.id ? user : { id: owner, isAdmin: false }),
      lesson,
    ),
    heapBytes: quotaOf(world, owner).memoryBytes,
  }
  try {
    return await node.lookup(grader, graderPath).ask('grade', request, graderOptions)
  } catch (error) {
    if (!Fault.is(error)) throw error
    return fail(error.code, clean(error.message), error.hint)
  }
}

/** The actor stores the code before the world refers to it, so a crash in between leaves the old version running. */
async function install(
  avatar: Avatar,
  code: Code,
  report: CodeReport,
  { coordinator, world, transact }: OperationContext,
  memory?: string,
): Promise<number> {
  const { id, owner } = avatar
  const bytes = Buffer.byteLength(code.source)
  const kept = retainedVersions(
    avatar,
    storageBytes(world, owner) + bytes - quotaOf(world, owner).storageBytes,
  )
  checkStorage(
    world,
    owner,
    bytes + Buffer.byteLength(memory ?? '') + totalBytes(kept) - totalBytes(avatar.versions),
  )
  await coordinator.driver(id).ask('install', {
    code,
    ...(memory !== undefined && { memory }),
    keep: avatar.versions.map(({ hash }) => hash),
  })
  return transact(() => {
    const version = (avatar.versions.at(-1)?.version ?? 0) + 1
    const added = {
      version,
      hash: codeHash(code),
      bytes,
      handlers: report.handlers,
      atMs: world.clock.wall(),
    }
    world.updateAvatar(id, { versions: [...kept, added], version, activation: avatar.activation + 1 })
    if ((memory ?? '{}') !== '{}') world.avatars.update(id, { importedActivation: avatar.activation + 1 })
    if (workOf(world, owner, `avatar ${id}`)?.code === code.source) world.work.delete(`${owner} avatar ${id}`)
    for (const { lesson, isPassed } of report.grades) {
      const news = isPassed ? rewardLesson(world, owner, lesson) : undefined
      if (news !== undefined) world.notify(id, news)
    }
    return version
  })
}

function totalBytes(versions: readonly CodeVersion[]): number {
  return versions.reduce((sum, { bytes }) => sum + bytes, 0)
}

async function read(
  { id }: Avatar,
  hash: string | undefined,
  { coordinator }: OperationContext,
): Promise<Contents> {
  const driver = coordinator.driver(id)
  return Object(await driver.exclusive(() => driver.ask('read', { hash }))) as Contents
}

function parseMemory(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return fail(
      'memory-damaged',
      "The avatar's memory is not JSON: a host has changed it",
      'Save its code, and create the avatar again.',
    )
  }
}

export const codeOperations: readonly Operation[] = [
  operation({
    name: 'avatar check',
    summary: 'Check code against the lessons without deploying it.',
    role: 'player',
    route: 'POST /checks',
    risk: 'low',
    parameters: {
      code: codeFile,
      lesson: param.option(param.text('lesson ID; default: those that a deployment checks')),
    },
    run: ({ code, lesson }, context) => grade(readCode(code.bytes), context.user.id, context, lesson),
    render: ({ grades }) => showGrades(grades),
  }),
  operation({
    name: 'avatar deploy',
    summary: "Deploy a new version of an avatar's code, and check the lessons.",
    role: 'player',
    route: 'PUT /avatars/:name/code',
    parameters: { name: avatarName, code: codeFile },
    async run({ name, code: file }, context) {
      const { coordinator, world, user } = context
      const { id, owner } = ownAvatar(world, user, name)
      const code = readCode(file.bytes)
      const report = await grade(code, owner, context)
      const driver = coordinator.driver(id)
      const version = await driver.exclusive(() =>
        install(ownAvatar(world, user, name), code, report, context),
      )
      await driver.settle()
      return { version, ...report }
    },
    render: ({ version, grades }) => `Deployed version ${version}.\n${showGrades(grades)}`,
  }),
  operation({
    name: 'avatar rollback',
    summary: 'Run the previous or a given version again. Memory is kept.',
    role: 'player',
    route: 'POST /avatars/:name/rollback',
    parameters: { name: avatarName, to: versionOption },
    async run({ name, to }, { coordinator, world, user, transact }) {
      const driver = coordinator.driver(ownAvatar(world, user, name).id)
      const activate = () => {
        const avatar = ownAvatar(world, user, name)
        const { version } = findVersion(avatar, to ?? avatar.version - 1)
        world.updateAvatar(avatar.id, { version, activation: avatar.activation + 1 })
        return { version }
      }
      const result = await driver.exclusive(() => transact(activate))
      await driver.settle()
      return result
    },
  }),
  operation({
    name: 'avatar code',
    summary: "Print an avatar's code; WebAssembly in base64.",
    role: 'player',
    route: 'GET /avatars/:name/code',
    parameters: { name: avatarName, at: versionOption },
    async run({ name, at }, context) {
      const avatar = ownAvatar(context.world, context.user, name)
      const { version, hash } = findVersion(avatar, at ?? avatar.version)
      const { language, source } = checkCode((await read(avatar, hash, context)).code, hash)
      return { version, language, source }
    },
    render: ({ source }) => source,
  }),
  operation({
    name: 'avatar show',
    summary: "Show an avatar's state, memory and versions.",
    role: 'player',
    route: 'GET /avatars/:name',
    parameters: { name: avatarName },
    async run({ name }, context) {
      const { world, user } = context
      // The inspector's map knows only the path of an avatar's actor.
      const prefix = avatarPath('')
      const atPath =
        user.isAdmin && name.startsWith(prefix) ? world.avatars.get(name.slice(prefix.length)) : undefined
      const avatar = atPath ?? ownAvatar(world, user, name)
      const { memory } = await read(avatar, undefined, context)
      const { id, capabilities, versions } = avatar
      return {
        ...summarizeAvatar(world, avatar),
        path: avatarPath(id),
        capabilities,
        versions,
        memory: parseMemory(memory),
      }
    },
  }),
  operation({
    name: 'avatar export',
    summary: 'Print an avatar\'s code and memory as a file for "avatar import".',
    role: 'player',
    route: 'GET /avatars/:name/export',
    parameters: { name: avatarName },
    async run({ name }, context): Promise<AvatarFile> {
      const avatar = ownAvatar(context.world, context.user, name)
      const { hash } = findVersion(avatar, avatar.version)
      const { code, memory } = await read(avatar, hash, context)
      return { format: 1, name: avatar.name, ...checkCode(code, hash), memory: parseMemory(memory) }
    },
    render: (file) => JSON.stringify(file, undefined, 2),
  }),
  operation({
    name: 'avatar import',
    summary: 'Create an avatar with the code and memory from "avatar export".',
    role: 'player',
    route: 'POST /imports',
    parameters: {
      file: param.content('JSON file'),
      replace: param.flag('replace the code and memory of your avatar of that name'),
    },
    async run({ file, replace }, context) {
      const { coordinator, world, user, checkUsers } = context
      const { name, code, memory } = parseAvatarFile(file.bytes, file.name)
      const report = await grade(code, user.id, context)
      const avatar = await coordinator.transactOnce(`${context.requestId} create`, () => {
        checkUsers()
        const exists = world.avatars.count(`name ${nameKey(name)}`) > 0
        if (exists && !replace)
          fail(
            'avatar-exists',
            `The name ${name} is taken`,
            'If it is yours, pass --replace to overwrite its code and memory.',
          )
        return exists ? ownAvatar(world, user, name) : createAvatar(world, user.id, name)
      })
      const driver = coordinator.driver(avatar.id)
      await driver.settle()
      await driver.exclusive(() => install(ownAvatar(world, user, name), code, report, context, memory))
      await driver.settle()
      return summarizeAvatar(world, ownAvatar(world, user, name))
    },
  }),
]
