namespace Quorate.Lessons.Course;

/// <summary>A part of a source file or document, taken from the copy that was embedded when this assembly was built.</summary>
/// <param name="Path">The file's path in the repository.</param>
/// <param name="Line">The number of the first line.</param>
internal sealed record SourceExcerpt(string Path, int Line, string Text)
{
    /// <summary>Returns the C# member, or the paragraph or list item of a document, that has a line with the specified text.</summary>
    /// <param name="path">The file's path in the repository, such as <c>docs/internals/protocols/raft.md</c>.</param>
    public static SourceExcerpt Find(string path, string text)
    {
        string[] lines = Resources.ReadText("source/" + path).ReplaceLineEndings("\n").Split('\n');
        int at = Array.FindIndex(lines, line => line.Contains(text, StringComparison.Ordinal));
        if (at < 0)
            throw new FormatException($"{path} no longer contains '{text}'");
        var (first, last) = path.EndsWith(".cs", StringComparison.Ordinal) ? MemberAround(lines, at) : ParagraphFrom(lines, at);
        int indent = IndentOf(lines[first]);
        var excerpt = lines[first..(last + 1)].Select(line => line[Math.Min(indent, IndentOf(line))..]);
        return new SourceExcerpt(path, first + 1, string.Join('\n', excerpt));
    }

    /// <summary>Relies on the formatter: a member starts after a blank line, and ends before a blank line at its own indentation.</summary>
    private static (int First, int Last) MemberAround(string[] lines, int at)
    {
        int first = at;
        while (lines[first - 1].TrimStart().StartsWith("///", StringComparison.Ordinal))
            first--;
        string end = new string(' ', IndentOf(lines[at])) + "}";
        bool hasBlock = !lines[at].Contains("=>", StringComparison.Ordinal);
        return (first, Array.FindIndex(lines, at, line => hasBlock ? line == end : line.EndsWith(';')));
    }

    private static (int First, int Last) ParagraphFrom(string[] lines, int at)
    {
        bool isItem = char.IsAsciiDigit(lines[at][0]) || lines[at][0] is '-' or '|';
        return (at, Array.FindIndex(lines, at + 1, line => line.Length == 0 || (isItem && line[0] != ' ')) - 1);
    }

    private static int IndentOf(string line) => line.Length - line.TrimStart().Length;
}
