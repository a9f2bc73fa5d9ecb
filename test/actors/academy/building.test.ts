import { expect, test } from 'vitest'
import { lessonFile, startAcademy } from './support.ts'

test('a teacher allows and withdraws building for their own class, which gets no other right', async () => {
  await using school = await startAcademy()
  const [teacher, colleague] = [school.as('teacher', 'teacher'), school.as('colleague', 'teacher')]
  const [pupil, outsider] = [school.as('pupil', 'player'), school.as('outsider', 'player')]
  const { code } = await teacher.call('academy class create', { name: '7b' })
  await pupil.call('academy class join', { code })
  const garden = { type: 'location', name: 'garden', file: '{ "name": "Garden", "description": "Quiet." }' }
  const denied = { code: 'access-denied' }
  const allow = { name: '7b', action: 'allow' }

  await expect(pupil.call('academy entity put', garden)).rejects.toMatchObject(denied)
  await expect(colleague.call('academy class building', allow)).rejects.toMatchObject({
    code: 'owner-denied',
  })
  await teacher.call('academy class building', allow)
  expect(await pupil.call('academy entity put', garden)).toMatchObject({ id: 'pupil/garden' })
  await expect(outsider.call('academy entity put', garden)).rejects.toMatchObject(denied)
  await expect(pupil.call('academy node invite', { name: 'laptop' })).rejects.toMatchObject(denied)
  await teacher.call('academy class building', { name: '7b', action: 'withdraw' })
  await expect(pupil.call('academy entity put', garden)).rejects.toMatchObject(denied)
  expect(await pupil.call('academy entity list')).toContainEqual(
    expect.objectContaining({ id: 'pupil/garden' }),
  )
})

test.each(['Замок', 'замок', 'ЗАМОК'])('a new entity or lesson named %s replaces no other', async (name) => {
  await using school = await startAcademy()
  const admin = school.as('head', 'admin')
  const entity = (given) => ({
    type: 'location',
    name: given,
    file: '{ "name": "A", "description": "B" }',
    new: true,
  })
  await admin.call('academy entity put', entity('Замок'))
  const taken = { code: 'entity-exists' }
  await expect(admin.call('academy entity put', entity(name))).rejects.toMatchObject(taken)
  const lesson = { lesson: 'Print', file: lessonFile, new: true }
  await expect(admin.call('academy lesson put', lesson)).rejects.toMatchObject({ code: 'entity-exists' })
})
