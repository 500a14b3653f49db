namespace Quorate.Lessons.Course;

/// <summary>Reads a lesson's file (docs/internals/design/lessons.md §5). A malformed file throws <see cref="FormatException"/>.</summary>
internal sealed class LessonParser(string name, string text)
{
    private readonly Queue<string> _lines = new(
        text.ReplaceLineEndings("\n").Split('\n').Where(static line => line.Length > 0 && line[0] != '#')
    );

    public Lesson Parse()
    {
        if (_lines.Dequeue().Split(' ') is not ["lesson", var topic])
            throw new FormatException($"{name}: the first line must be 'lesson TOPIC'");
        var lesson = new Lesson(name, topic, ReadText());
        while (_lines.TryDequeue(out string? line))
        {
            switch (line.Split(' ', 3))
            {
                case ["rule", var path, var start]:
                    lesson.RuleSource = SourceExcerpt.Find(path, start);
                    lesson.Rule = ReadText();
                    break;
                case ["code", var path, var start]:
                    lesson.Code.Add(SourceExcerpt.Find(path, start));
                    break;
                case ["scene", ..]:
                    lesson.Scenes.Add(new Scene(ReadText(), line["scene ".Length..]));
                    break;
                default:
                    AddToScene(lesson.Scenes[^1], line);
                    break;
            }
        }
        return lesson;
    }

    private void AddToScene(Scene scene, string line)
    {
        switch (line.Split(' '))
        {
            case ["bug", var bug]:
                scene.Bug = bug;
                break;
            case ["step"]:
                scene.Steps.Add(new LessonStep(ReadText()));
                break;
            case ["broken"]:
                scene.Steps[^1].BrokenText = ReadText();
                break;
            case ["ask"]:
                scene.Steps[^1].Question = new Question(ReadText(), []);
                break;
            case ["right" or "wrong"]:
                scene.Steps[^1].Question!.Choices.Add(new Choice(ReadText(), line == "right"));
                break;
            case ["show", .. var panels]:
                scene.Steps[^1].Shows = [.. scene.Steps[^1].Shows ?? [], .. panels.Select(PanelOf)];
                break;
            default:
                (scene.Steps.Count == 0 ? scene.Setup : scene.Steps[^1].Commands).Add(line);
                break;
        }
    }

    private Panel PanelOf(string word) =>
        Enum.TryParse(word, ignoreCase: true, out Panel panel) && Enum.IsDefined(panel)
            ? panel
            : throw new FormatException($"{name}: '{word}' is not a panel; use one of {string.Join(", ", Enum.GetNames<Panel>())}");

    private Translated ReadText() => new(ReadLanguage("en", " "), ReadLanguage("zh", ""));

    /// <summary>Reads the line of one language, and the further indented lines that continue it.</summary>
    private string ReadLanguage(string language, string separator)
    {
        string prefix = $"  {language} ";
        if (!_lines.TryDequeue(out string? first) || !first.StartsWith(prefix, StringComparison.Ordinal))
            throw new FormatException($"{name}: expected a line that starts with '{prefix}', but found '{first}'");
        var parts = new List<string> { first[prefix.Length..] };
        while (_lines.TryPeek(out string? next) && next.StartsWith("     ", StringComparison.Ordinal))
            parts.Add(_lines.Dequeue().Trim());
        return string.Join(separator, parts);
    }
}
