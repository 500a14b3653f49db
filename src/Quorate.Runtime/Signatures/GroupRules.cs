using System.Globalization;

namespace Quorate.Runtime.Signatures;

/// <summary>
/// What a group with keys is formed with beside its members: lines NAME=VALUE of the common keys file, the same for its whole life. They are a part of its incarnation, so that nobody who was told something else can speak with it.
/// </summary>
internal sealed record GroupRules
{
    /// <summary>Slots of a primary's turn; 0: it stays as long as nobody complains (pbft.md §6.1 V5).</summary>
    public int RotateEvery { get; init; }

    /// <summary>Direct clients may read past the order, and believe a quorum in everything (pbft.md §7.5).</summary>
    public bool FastReads { get; init; }

    /// <summary>The names, as a file has them.</summary>
    public static IReadOnlyList<string> Names { get; } = ["rotateEvery", "fastReads"];

    /// <summary>These with one more line; null and a reason when it is none.</summary>
    public GroupRules? With(string line, out string reason)
    {
        int equals = line.IndexOf('=', StringComparison.Ordinal);
        string name = line[..Math.Max(0, equals)].Trim(), value = line[(equals + 1)..].Trim();
        reason = "";
        if (name == "rotateEvery" && int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int slots)) return this with { RotateEvery = slots };
        if (name == "fastReads" && bool.TryParse(value, out bool fast)) return this with { FastReads = fast };
        reason = Names.Contains(name) ? $"{name}: '{value}' is not allowed; it must be {(name == "fastReads" ? "true or false" : "a number of slots, 0 for never")}" : $"'{name}' "
            + $"is not a group rule; the valid rules are {string.Join(", ", Names)}";
        return null;
    }

    /// <summary>As lines of a file; none for what is as it always was.</summary>
    public IEnumerable<string> Lines()
    {
        if (RotateEvery > 0) yield return string.Create(CultureInfo.InvariantCulture, $"rotateEvery={RotateEvery}");
        if (FastReads) yield return "fastReads=true";
    }
}
