namespace Quorate.Kernel;

/// <summary>One gauge, counter or text value that a protocol core reports.</summary>
/// <param name="Name">The protocol's own term, in lowercase with dots.</param>
/// <param name="About">A one-line description.</param>
/// <param name="Value">The numeric value, or 0 for a text value.</param>
/// <param name="Text">The text value, or null for a numeric one.</param>
/// <param name="Counts">Whether the value only increases while the process runs.</param>
internal readonly record struct CoreWord(string Name, string About, long Value, string? Text, bool Counts);

/// <summary>Collects the metrics of an <see cref="ITellingCore"/>.</summary>
internal sealed class CoreWords
{
    private readonly List<CoreWord> _words = [];

    public IReadOnlyList<CoreWord> Words => _words;

    /// <summary>Adds a current value.</summary>
    public void Is(string name, string about, long value) => _words.Add(new CoreWord(name, about, value, null, false));

    /// <summary>Adds a count since the process started.</summary>
    public void Counted(string name, string about, long value) => _words.Add(new CoreWord(name, about, value, null, true));

    public void Says(string name, string about, string text) => _words.Add(new CoreWord(name, about, 0, text, false));
}

/// <summary>
/// A protocol core that reports protocol-specific status and metrics. The host collects them between steps, at most a few times per second.
/// Collecting must not change the core.
/// </summary>
internal interface ITellingCore
{
    void Tell(CoreWords words);
}
