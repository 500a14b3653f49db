namespace Quorate.Transport;

/// <summary>Logs each problem with a peer once instead of at every redial, until the peer's link is established again.</summary>
internal sealed class RepeatedNotes(INotes notes)
{
    private const int Remembered = 128;
    private readonly List<(string About, string What)> _said = [];

    /// <summary>
    /// Logs a refusal unless it was logged before. <paramref name="what"/> is compared, so it must not vary between attempts.
    /// </summary>
    public bool Say(int level, string about, string what) => Say(NoteKind.MemberRefused, level, about, what, $"{about}: {what}");

    /// <summary>Logs <paramref name="line"/> unless the same problem was logged before.</summary>
    public bool Say(NoteKind kind, int level, string about, string what, string line)
    {
        foreach (var said in _said)
            if (said.About == about && said.What == what) return false;
        if (_said.Count == Remembered) _said.RemoveAt(0);
        _said.Add((about, what));
        notes.Note(kind, level, line);
        return true;
    }

    public void Forget(string about)
    {
        for (int i = _said.Count - 1; i >= 0; i--)
            if (_said[i].About == about) _said.RemoveAt(i);
    }
}
