namespace Quorate.Lessons.Course;

/// <summary>A string in English and in Simplified Chinese.</summary>
internal sealed record Translated(string En, string Zh);

/// <summary>An answer that a reader can choose.</summary>
internal sealed record Choice(Translated Text, bool IsRight);

/// <summary>Asks the reader to predict the next step.</summary>
internal sealed record Question(Translated Text, List<Choice> Choices);

/// <summary>A part of the page that a lesson can introduce.</summary>
internal enum Panel
{
    Logs,
    Events,
    Messages,
    Timeline,
    Invariants,

    /// <summary>The playback controls, and taking over.</summary>
    Controls,

    /// <summary>The rule and the code.</summary>
    Code,
}

/// <summary>One idea of a scene: its narration, and the commands that show it.</summary>
internal sealed record LessonStep(Translated Text)
{
    /// <summary>Gets or sets the narration for the run with the planted bug, if it differs.</summary>
    public Translated? BrokenText { get; set; }

    public Question? Question { get; set; }

    /// <summary>Gets or sets the panels that this step introduces, or null if it has no <c>show</c> line.</summary>
    /// <remarks>A lesson with any such line hides each panel until a step shows it.</remarks>
    public Panel[]? Shows { get; set; }

    [System.Text.Json.Serialization.JsonIgnore]
    public List<string> Commands { get; } = [];
}

/// <summary>One run of a lesson.</summary>
internal sealed record Scene(Translated Title, string Header)
{
    /// <summary>Gets or sets the planted bug that the reader can switch on.</summary>
    public string? Bug { get; set; }

    /// <summary>Gets the commands that have already run when the scene begins.</summary>
    public List<string> Setup { get; } = [];

    public List<LessonStep> Steps { get; } = [];

    public string HeaderFor(bool withBug) => withBug ? $"{Header} bug={Bug}" : Header;

    /// <summary>Returns the script, which has a mark after the setup and after each step.</summary>
    public string ScriptFor(bool withBug) =>
        string.Join('\n', [HeaderFor(withBug), .. Setup, "mark", .. Steps.SelectMany(static step => step.Commands.Append("mark"))]);
}

/// <summary>A lesson. Its name is that of its file, such as <c>16-figure-8</c>.</summary>
/// <param name="Topic">The key of the heading under which it is listed.</param>
internal sealed record Lesson(string Name, string Topic, Translated Title)
{
    public int Number => int.Parse(Name.AsSpan(0, 2), System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>Gets or sets the rule that the lesson teaches, in one or two sentences.</summary>
    public Translated Rule { get; set; } = new("", "");

    /// <summary>Gets or sets where the documentation states that rule.</summary>
    public SourceExcerpt? RuleSource { get; set; }

    public List<SourceExcerpt> Code { get; } = [];
    public List<Scene> Scenes { get; } = [];
}
