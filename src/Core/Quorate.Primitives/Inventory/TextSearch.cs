namespace Quorate.Primitives.Inventory;

/// <summary>
/// Searches for a substring without regard to case. It converts each character once, whereas
/// <see cref="StringComparison.OrdinalIgnoreCase"/> converts non-ASCII text again at every position.
/// </summary>
internal sealed class TextSearch(string search)
{
    private readonly string _upper = search.ToUpperInvariant();

    /// <summary>Gets the number of characters that were searched so far.</summary>
    public long Searched { get; private set; }

    public bool Matches(string text)
    {
        if (_upper.Length == 0)
            return true;
        Searched += text.Length;
        return text.ToUpperInvariant().Contains(_upper, StringComparison.Ordinal);
    }
}
