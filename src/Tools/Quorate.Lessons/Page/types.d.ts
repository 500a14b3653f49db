// The JSON that Quorate.Lessons produces. Runs/Frame.cs and Course/Lesson.cs document each field.
type Tone = 'neutral' | 'accent' | 'ok' | 'warning' | 'error';
type Kind = 'member' | 'client' | 'proposer' | 'coordinator' | 'observer' | 'resource';
type PanelName = 'logs' | 'events' | 'messages' | 'timeline' | 'invariants' | 'controls' | 'code';
type Language = 'en' | 'zh';
type Translated = Record<Language, string>;

interface Field { key: string; value: string }
interface LogCell { index: number; term: string; color: number; value: string; state: string }
interface Member {
  name: string;
  kind: Kind;
  group: string | null;
  state: { role: string; tone: Tone; fields: Field[]; log: LogCell[] };
  isUp: boolean;
  pendingWrites: number;
  timer: { key: string; millis: number; total: number } | null;
  actions: string[];
}
interface Message { id: number; from: string; to: string; content: { type: string; label: string; fields: Field[]; tone: Tone } }
interface StepEvent { key: string; tone: Tone; arguments: string[] }
interface Frame {
  action: string;
  millis: number;
  members: Member[];
  decided: LogCell[];
  events: StepEvent[];
  sent: Message[];
  delivered: number;
  lost: number[];
  inFlight: number[];
  delayed: number[];
  brokenLinks: string[][];
  splitOff: string[];
  violations: { name: string; detail: string; step: number }[];
  check: string;
}
interface Replay { frames: Frame[]; marks: number[]; error: StepEvent | null }

interface Question { text: Translated; choices: { text: Translated; isRight: boolean }[] }
interface LessonStep { text: Translated; brokenText: Translated | null; question: Question | null; shows: PanelName[] | null }
interface Scene { title: Translated; header: string; bug: string | null; steps: LessonStep[]; intact: Replay; broken: Replay | null }
interface Excerpt { path: string; line: number; markedLine: number; text: string }
interface Lesson {
  name: string;
  number: number;
  topic: string;
  title: Translated;
  rule: Translated;
  ruleSource: Excerpt;
  code: Excerpt[];
  scenes: Scene[];
}
interface Protocol {
  name: string;
  invariants: string[];
  minMembers: number;
  maxMembers: number;
  defaultMembers: number;
  variants: string[];
  bugs: string[];
  isInteractive: boolean;
}
interface Course {
  version: string;
  lessons: { name: string; number: number; topic: string; title: Translated }[];
  protocols: Protocol[];
  texts: Record<string, [string, string]>;
}

/** A message, with the frames in which it was sent and in which it arrived or was lost. */
interface Journey { message: Message; sentAt: number; endedAt: number; isLost: boolean }

/** The panels that are visible, the preferred one first, and those that the current step introduces. */
interface Panels { visible: PanelName[]; fresh: PanelName[] }

/** What the stage shows: a run at one of its frames. Without `act`, the reader cannot take over. */
interface Shown {
  header: string;
  frames: Frame[];
  first: number;
  at: number;
  journeys: Map<number, Journey>;
  panels: Panels;
  seek: (frame: number) => void;
  pause: () => void;
  act?: (action: string) => void;
}

// The picture. A box is given by its center and its size.
interface Point { x: number; y: number }
interface Size { w: number; h: number }
type Box = Point & Size;

/** What a participant's card shows. `fields` are keys by importance, and `logWidth` is in multiples of the font size, or 0. */
interface CardDesign { size: Size; isStacked: boolean; rows: number; fields: string[]; logWidth: number }

/** Where everything is. The maps are by the participant's name. */
interface Plan {
  area: Size;
  font: number;
  designs: Map<string, CardDesign>;
  cards: Map<string, Box>;
  groups: { label: string; box: Box }[];
  ring: (Box & { names: string[] }) | null;
}

/** Something that the reader can click: a participant by its position in the frame, a link by its ends, or a message by its id. */
type Target = { member: number } | { link: string[] } | { message: number };
interface TargetProps { 'aria-haspopup': 'dialog'; 'aria-expanded': boolean; onClick: (event: Event) => void }

// The part of Prism that the page uses. It returns tokens, and creates no markup.
type PrismContent = string | { type: string; content: PrismContent } | PrismContent[];
declare const Prism: { languages: { csharp: object }; tokenize(text: string, grammar: object): PrismContent };
