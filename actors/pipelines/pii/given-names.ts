// Common given names in English and Russian text.

const words = (text: string): string[] => text.trim().split(/\s+/)

export const latinNames: ReadonlySet<string> = new Set(
  words(`aaron abigail adam adrian ahmed aisha alan albert alejandro alex alexander alexandra alexei alexey alfred ali
  alice alicia alison amanda amelia amy ana anastasia andre andrea andreas andrei andrew andrey andy angela anita ann
  anna anne anthony anton antonio arthur ashley audrey barbara barry ben benjamin bernard beth betty bob bonnie boris
  brad bradley brandon brenda brian bruce bryan carl carla carlos carmen carol caroline carolyn catherine charles
  charlie cheryl chloe chris christina christine christopher cindy claire clara claudia colin craig cynthia dan daniel
  danielle danny darren dave david debbie deborah debra denise dennis derek diana diane dmitri dmitry donald donna doris
  dorothy douglas dylan eddie edward ekaterina elaine eleanor elena elizabeth ella ellen emily emma eric erica erik erin
  ethan eugene eva evelyn fatima felix fernando fiona frances francis fred frederick gabriel gary george gerald glenn
  gloria gordon graham greg gregory hannah hans harold harry hassan heather helen henry howard hugh ian igor irene irina
  isaac isabel isabella ivan jacob jacqueline jake james jamie jane janet janice jason javier jean jeff jeffrey jennifer
  jenny jeremy jerry jesse jessica jill jim jimmy joan joanna joe joel john johnny jonathan jorge jose josé joseph josh
  joshua joyce juan judith judy julia julian julie justin karen karl kate katherine kathleen kathryn kathy katie keith
  kelly ken kenneth kevin kim kimberly kyle larry laura lauren lawrence leo leonard leslie liam linda lisa logan lori
  louis louise lucas lucy luis luke manuel marco marcus margaret maria marie marilyn mario martha martin mary matt
  matthew megan melanie melissa mia michael michelle miguel mike mikhail mohamed mohammed molly monica muhammad nancy
  natalia natalie natasha nathan neil nicholas nick nicole nikolai nina noah nora oleg olga oliver olivia omar owen
  pablo pamela patricia patrick paul paula pavel pedro pete peter phil philip pierre priya rachel rahul raj ralph randy
  raymond rebecca richard rick rita robert roberto roger ron ronald roy russell ruth ryan sally sam samantha samuel
  sandra sara sarah scott sean sebastian sergei sergey sharon sheila shirley simon sophia sophie stanley stefan
  stephanie stephen steve steven stuart susan suzanne svetlana sylvia tatiana ted teresa terry theresa thomas tim
  timothy tina todd tom tony tracy travis tyler valerie vanessa veronica victor vincent vladimir walter wayne wei wendy
  william yuri yvonne zachary zoe`),
)

/** Names that are also words or places, and so count only before a surname. */
export const ambiguousNames: ReadonlySet<string> = new Set(
  words(`ada amber april austin bill charlotte christian dawn dean don florence frank grace holly jack jan jordan lee
  lily mark mason max pat ray rob robin rose ruby sofia sue victoria virginia`),
)

function declensions(name: string): string[] {
  const stem = name.slice(0, -1)
  const forms = (base: string, endings: string): string[] => [
    name,
    ...words(endings).map((ending) => base + ending),
  ]
  if (name.endsWith('а')) return forms(stem, 'ы и е у ой ей')
  if (name.endsWith('я')) return forms(stem, 'и е ю ей')
  if (/[йь]$/.test(name)) return forms(stem, 'я ю ем е и ью')
  return forms({ павел: 'павл', лев: 'льв' }[name] ?? name, 'а у ом е')
}

/** In every grammatical case, with е for ё. */
export const russianNames: ReadonlySet<string> = new Set(
  words(`александр александра алексей алена алина алиса алла альберт анастасия анатолий ангелина андрей анна антон
  антонина аня арина аркадий арсений артем артур богдан борис вадим валентин валентина валерий валерия ваня варвара
  василий вася вероника виктор виктория виталий владимир владислав всеволод вячеслав галина геннадий георгий герман глеб
  григорий давид даниил дарья даша денис диана дима дмитрий евгений евгения егор екатерина елена елизавета жанна захар
  зинаида зоя иван игорь ильдар илья инна ирина карина катя кирилл коля константин кристина ксения лариса леонид лидия
  людмила максим марат маргарита марина мария матвей маша михаил миша настя наталия наталья наташа никита николай нина
  оксана олег олеся ольга оля павел петр петя полина раиса ринат родион руслан рустам саша светлана сергей софья
  станислав степан тамара таня татьяна тимофей тимур ульяна федор филипп эдуард эльвира юлия юрий яков яна
  ярослав`).flatMap(declensions),
)

export const ambiguousRussianNames: ReadonlySet<string> = new Set(
  words('вера лев лилия любовь марк надежда роза роман семен софия').flatMap(declensions),
)
