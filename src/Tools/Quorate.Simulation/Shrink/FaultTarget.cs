using System.Globalization;

namespace Quorate.Simulation.Shrink;

/// <summary>Selects and records the targets of one fault. Targets from a script override random ones.</summary>
internal sealed class FaultTarget(IReadOnlyList<string> scripted)
{
    private readonly List<string> _hit = [];

    public IReadOnlyList<string> Hit => _hit;

    /// <summary>
    /// Returns the number of a member (<c>n</c>) or client (<c>c</c>): the script's next target if it is valid, and otherwise the random
    /// one.
    /// </summary>
    public int At(char kind, int drawn, Func<int, bool> exists)
    {
        int number = drawn;
        if (
            _hit.Count < scripted.Count
            && scripted[_hit.Count] is { Length: > 1 } word
            && word[0] == kind
            && int.TryParse(word.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out int said)
            && exists(said)
        )
            number = said;
        _hit.Add(string.Create(CultureInfo.InvariantCulture, $"{kind}{number}"));
        return number;
    }

    /// <summary>
    /// Returns the sides of a partition, with one bit per endpoint: those of the script's next target (<c>{n1|n2 n3}</c>), or otherwise the
    /// random ones.
    /// </summary>
    public ulong Sides(ulong drawn, int first, int places, Func<int, string> nameOf)
    {
        ulong sides = drawn;
        if (_hit.Count < scripted.Count && scripted[_hit.Count] is ['{', ..] word)
        {
            sides = 0;
            string[] left = word.Split('|')[0].Trim('{', '}').Split(' ', StringSplitOptions.RemoveEmptyEntries);
            for (int place = first; place < first + places; place++)
                if (left.Contains(nameOf(place)))
                    sides |= 1UL << (place % 64);
        }
        _hit.Add("{" + Names(1) + "|" + Names(0) + "}");
        return sides;

        string Names(ulong side) =>
            string.Join(' ', Enumerable.Range(first, places).Where(p => ((sides >> (p % 64)) & 1) == side).Select(nameOf));
    }
}
