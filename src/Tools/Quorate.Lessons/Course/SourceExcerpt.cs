namespace Quorate.Lessons.Course;

/// <summary>A part of a source file or document, taken from the copy that was embedded when this assembly was built.</summary>
/// <param name="Path">The file's path in the repository.</param>
/// <param name="Line">The number of the first line.</param>
/// <param name="MarkedLine">The number of the line that contains the text that was searched for.</param>
internal sealed record SourceExcerpt(string Path, int Line, int MarkedLine, string Text)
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
        return new SourceExcerpt(path, first + 1, at + 1, string.Join('\n', excerpt));
    }

    /// <summary>Returns the member that contains a line. It must have an access modifier, and the layout of the formatter.</summary>
    private static (int First, int Last) MemberAround(string[] lines, int at)
    {
        int declaration = Array.FindLastIndex(lines, at, IsDeclaration);
        int first = declaration;
        while (lines[first - 1].TrimStart().StartsWith("///", StringComparison.Ordinal))
            first--;
        string indent = new(' ', IndentOf(lines[declaration]));
        int last = Array.FindIndex(lines, declaration, line => line == indent + "{" || line.EndsWith(';'));
        return (first, lines[last].EndsWith(';') ? last : Array.IndexOf(lines, indent + "}", last));
    }

    private static bool IsDeclaration(string line) => line.TrimStart().Split(' ')[0] is "public" or "internal" or "protected" or "private";

    private static (int First, int Last) ParagraphFrom(string[] lines, int at)
    {
        bool isItem = char.IsAsciiDigit(lines[at][0]) || lines[at][0] is '-' or '|';
        return (at, Array.FindIndex(lines, at + 1, line => line.Length == 0 || (isItem && line[0] != ' ')) - 1);
    }

    private static int IndentOf(string line) => line.Length - line.TrimStart().Length;
}
