namespace Quorate.Lessons.Course;

/// <summary>Loads the embedded lessons. A lesson's number only identifies it, in links and in the name of its file.</summary>
internal static class Curriculum
{
    private const string Folder = "lessons/";

    /// <summary>Gets the numbers of the lessons in the order in which they build on each other, with one line for each chapter.</summary>
    // csharpier-ignore
    public static IReadOnlyList<int> ReadingOrder { get; } =
    [
        26,
        14, 13, 15, 16, 17,
        8, 1, 12, 9,
        3, 2, 23, 24, 28,
        27, 29, 10, 11, 30,
        31, 4, 5,
        18, 19, 20,
        6, 7,
        21, 22, 25,
    ];

    /// <summary>Gets all lessons, in reading order.</summary>
    public static IReadOnlyList<Lesson> Lessons { get; } =
    [
        .. Resources
            .NamesIn(Folder)
            .Select(static file => new LessonParser(file[..^".txt".Length], Resources.ReadText(Folder + file)).Parse())
            .OrderBy(static lesson => ReadingOrder.TakeWhile(number => number != lesson.Number).Count()),
    ];
}
