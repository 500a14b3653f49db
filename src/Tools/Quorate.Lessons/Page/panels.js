/** @type {Panels} */
export const allPanels = { visible: ['logs', 'events', 'messages', 'timeline', 'invariants', 'controls', 'code'], fresh: [] };

/** Returns the panels that a lesson has introduced up to a step. @param {Lesson} lesson @param {LessonStep} step @returns {Panels} */
export function panelsAt(lesson, step) {
  const steps = lesson.scenes.flatMap(scene => scene.steps);
  if (steps.every(({ shows }) => !shows)) return allPanels;
  const introduced = steps.slice(0, steps.indexOf(step) + 1).flatMap(({ shows }) => shows ?? []);
  return { visible: introduced.toReversed(), fresh: step.shows?.toReversed() ?? [] };
}

/** Returns the class that highlights a panel while a step introduces it. @param {Panels} panels @param {PanelName} panel */
export const highlightOf = (panels, panel) => panels.fresh.includes(panel) ? 'introduced' : '';
