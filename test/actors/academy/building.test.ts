import { expect, test } from 'vitest'
import { startAcademy } from './support.ts'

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
