namespace Quorate.Lessons.Course;

/// <summary>Loads the embedded lessons.</summary>
internal static class Curriculum
{
    private const string Folder = "lessons/";

    /// <summary>Gets the numbers of the lessons in the order in which they build on each other, which the page follows.</summary>
    public static IReadOnlyList<int> ReadingOrder { get; } =
    [14, 13, 15, 16, 17, 8, 1, 12, 9, 3, 2, 23, 24, 10, 11, 18, 19, 20, 4, 5, 6, 7, 21, 22, 25];

    /// <summary>Gets all lessons, in the order of their numbers.</summary>
    public static IReadOnlyList<Lesson> Lessons { get; } =
    [
        .. Resources
            .NamesIn(Folder)
            .Select(static file => new LessonParser(file[..^".txt".Length], Resources.ReadText(Folder + file)).Parse()),
    ];
}
