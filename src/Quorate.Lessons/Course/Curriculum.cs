namespace Quorate.Lessons.Course;

/// <summary>Loads the embedded lessons.</summary>
internal static class Curriculum
{
    private const string Folder = "lessons/";

    /// <summary>Gets the headings under which the page lists the lessons, in order.</summary>
    public static IReadOnlyList<string> Topics { get; } = ["raft", "paxos", "zab", "zookeeper", "pbft", "commit", "tradeoffs", "more"];

    /// <summary>Gets all lessons, in the order of their numbers.</summary>
    public static IReadOnlyList<Lesson> Lessons { get; } =
    [
        .. Resources
            .NamesIn(Folder)
            .Select(static file => new LessonParser(file[..^".txt".Length], Resources.ReadText(Folder + file)).Parse()),
    ];
}
