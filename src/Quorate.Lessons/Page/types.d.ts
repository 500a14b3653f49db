// The JSON that Quorate.Lessons produces. Runs/Frame.cs and Course/Lesson.cs document each field.
type Tone = 'neutral' | 'accent' | 'ok' | 'warning' | 'error';
type Language = 'en' | 'zh';
type Translated = Record<Language, string>;

interface Field { key: string; value: string }
interface LogCell { index: number; term: string; color: number; value: string; state: string }
interface Member {
  name: string;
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
interface LessonStep { text: Translated; brokenText: Translated | null; question: Question | null }
interface Scene { title: Translated; header: string; bug: string | null; steps: LessonStep[]; intact: Replay; broken: Replay | null }
interface Excerpt { path: string; line: number; text: string }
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

/** What the stage shows: a run at one of its frames. Without `act`, the reader cannot take over. */
interface Shown {
  header: string;
  frames: Frame[];
  first: number;
  at: number;
  journeys: Map<number, Journey>;
  seek: (frame: number) => void;
  act?: (action: string) => void;
}
