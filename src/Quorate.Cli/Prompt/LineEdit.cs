namespace Quorate.Cli.Prompt;

/// <summary>The effect of a key press on the line being edited.</summary>
internal enum LineEnd
{
    /// <summary>Editing continues.</summary>
    None,
    Entered,

    /// <summary>Ctrl-C discarded the line.</summary>
    Dropped,

    /// <summary>Ctrl-D on an empty line ended the input.</summary>
    Last,
}

/// <summary>The state of a line editor with history and completion, independent of any terminal.</summary>
/// <param name="history">Earlier lines, the oldest first.</param>
/// <param name="complete">Returns the completions of the last word of a string.</param>
internal sealed class LineEdit(IReadOnlyList<string> history, Func<string, IReadOnlyList<string>> complete)
{
    private string _draft = "";
    private int _at = history.Count;

    public string Text { get; private set; } = "";
    public int Cursor { get; private set; }

    /// <summary>Gets the candidates if the last completion was ambiguous.</summary>
    public IReadOnlyList<string> Choices { get; private set; } = [];

    public LineEnd Press(ConsoleKeyInfo key)
    {
        Choices = [];
        bool isControl = (key.Modifiers & ConsoleModifiers.Control) != 0;
        switch (key.Key)
        {
            case ConsoleKey.Enter:
                return LineEnd.Entered;
            case ConsoleKey.C when isControl:
                return LineEnd.Dropped;
            case ConsoleKey.D when isControl && Text.Length == 0:
                return LineEnd.Last;
            case ConsoleKey.Backspace when Cursor > 0:
                Replace(Cursor - 1, 1, "");
                break;
            case ConsoleKey.Delete or ConsoleKey.D when key.Key == ConsoleKey.Delete || isControl:
                Replace(Cursor, 1, "");
                break;
            case ConsoleKey.U when isControl:
                Replace(0, Cursor, "");
                break;
            case ConsoleKey.LeftArrow:
                Cursor = Math.Max(Cursor - 1, 0);
                break;
            case ConsoleKey.RightArrow:
                Cursor = Math.Min(Cursor + 1, Text.Length);
                break;
            case ConsoleKey.Home or ConsoleKey.A when key.Key == ConsoleKey.Home || isControl:
                Cursor = 0;
                break;
            case ConsoleKey.End or ConsoleKey.E when key.Key == ConsoleKey.End || isControl:
                Cursor = Text.Length;
                break;
            case ConsoleKey.UpArrow:
                MoveInHistory(-1);
                break;
            case ConsoleKey.DownArrow:
                MoveInHistory(1);
                break;
            case ConsoleKey.Tab:
                Complete();
                break;
            default:
                if (!char.IsControl(key.KeyChar))
                    Replace(Cursor, 0, key.KeyChar.ToString());
                break;
        }
        return LineEnd.None;
    }

    private void Replace(int at, int length, string text)
    {
        Text = Text[..at] + text + Text[Math.Min(at + length, Text.Length)..];
        Cursor = at + text.Length;
    }

    /// <summary>Recalls a line from the history. Moving past the newest line restores the draft.</summary>
    private void MoveInHistory(int by)
    {
        int to = _at + by;
        if (to < 0 || to > history.Count)
            return;
        if (_at == history.Count)
            _draft = Text;
        _at = to;
        Text = to == history.Count ? _draft : history[to];
        Cursor = Text.Length;
    }

    private void Complete()
    {
        int begin = Text.LastIndexOf(' ', Math.Max(Cursor - 1, 0)) + 1;
        if (Cursor == 0)
            begin = 0;
        string typed = Text[begin..Cursor];
        string[] fitting = [.. complete(Text[..Cursor]).Where(w => w.StartsWith(typed, StringComparison.Ordinal))];
        if (fitting.Length == 0)
            return;
        int common = fitting[0].Length;
        foreach (string word in fitting)
            common = word.AsSpan(0, Math.Min(common, word.Length)).CommonPrefixLength(fitting[0]);
        if (fitting.Length > 1 && common == typed.Length)
            Choices = fitting;
        else
            Replace(begin, typed.Length, fitting[0][..common] + (fitting.Length == 1 ? " " : ""));
    }
}
