using System.Globalization;

namespace Quorate.Runtime.Signatures;

/// <summary>
/// The settings of a keyed group, given as NAME=VALUE lines in the keys file. They never change, and are part of the group's identity, so a
/// member with other rules cannot participate.
/// </summary>
internal sealed record GroupRules
{
    /// <summary>
    /// Gets the number of slots after which the primary rotates, or 0 to keep it until it is suspected (pbft.md §6.1 V5).
    /// </summary>
    public int RotateEvery { get; init; }

    /// <summary>Gets whether direct clients may use unordered reads. They then need a quorum for every reply (pbft.md §7.5).</summary>
    public bool FastReads { get; init; }

    public static IReadOnlyList<string> Names { get; } = ["rotateEvery", "fastReads"];

    /// <summary>Returns these rules with one more line applied, or <see langword="null"/> and a reason if the line is invalid.</summary>
    public GroupRules? With(string line, out string reason)
    {
        int equals = line.IndexOf('=', StringComparison.Ordinal);
        string name = line[..Math.Max(0, equals)].Trim();
        string value = line[(equals + 1)..].Trim();
        reason = "";
        if (name == "rotateEvery" && int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int slots))
            return this with { RotateEvery = slots };
        if (name == "fastReads" && bool.TryParse(value, out bool fast))
            return this with { FastReads = fast };
        reason = Names.Contains(name)
            ? $"{name}: '{value}' is not allowed; it must be "
                + (name == "fastReads" ? "true or false" : "a number of slots, or 0 for never")
            : $"'{name}' is not a group rule; the valid rules are {string.Join(", ", Names)}";
        return null;
    }

    /// <summary>Formats the rules that differ from their defaults.</summary>
    public IEnumerable<string> Lines()
    {
        if (RotateEvery > 0)
            yield return string.Create(CultureInfo.InvariantCulture, $"rotateEvery={RotateEvery}");
        if (FastReads)
            yield return "fastReads=true";
    }
}
