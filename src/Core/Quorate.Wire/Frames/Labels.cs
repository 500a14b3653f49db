using System.Diagnostics.CodeAnalysis;

namespace Quorate.Wire;

/// <summary>A label that an operator attaches to a member, such as zone=a. Labels are case-insensitive and stored in lowercase.</summary>
internal readonly record struct Label(string Key, string Value)
{
    public override string ToString() => $"{Key}={Value}";
}

/// <summary>
/// Parses, encodes and matches lists of labels, sorted by key and then by value. A member has one value per key. A group may list
/// alternatives, such as zone=a,b.
/// </summary>
internal static class Labels
{
    // Keys by which replicas are spread (partitions.md §6).
    public const string Zone = "zone";
    public const string Rack = "rack";

    public const int MaxCount = 32;

    /// <summary>The maximum length of a key or a value.</summary>
    public const int MaxChars = 63;

    /// <summary>
    /// Parses labels separated by commas, semicolons or spaces, such as "zone=a, Rack = r3", or returns null and a one-line reason. With
    /// <paramref name="isChoice"/>, a part without a key is an alternative value for the previous key.
    /// </summary>
    public static Label[]? Parse(string text, bool isChoice, out string reason)
    {
        var labels = new SortedSet<Label>(s_order);
        string key = "";
        foreach (string part in PartsOf(text))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals >= 0)
                key = part[..equals].ToLowerInvariant();
            var label = new Label(key, part[(equals + 1)..].ToLowerInvariant());
            if (equals < 0 && (!isChoice || key.Length == 0))
            {
                reason = $"'{part}' is not a valid label: write KEY=VALUE, as in zone=a";
                return null;
            }
            if (!IsValidPart(label.Key) || !IsValidPart(label.Value))
            {
                reason =
                    $"'{part}' is not a valid label: keys and values need 1 to {MaxChars} letters, digits, "
                    + "\"-\", \"_\", \".\" or \"/\", as in zone=a";
                return null;
            }
            if (
                !isChoice
                && labels.Count <= MaxCount
                && labels.FirstOrDefault(l => l.Key == label.Key) is { Key: not null } other
                && other != label
            )
            {
                reason = $"the label '{label.Key}' can have only one value, but both '{other.Value}' and '{label.Value}' were given";
                return null;
            }
            labels.Add(label);
        }
        reason = labels.Count <= MaxCount ? "" : $"there are {labels.Count} labels, but the limit is {MaxCount}";
        return reason.Length == 0 ? [.. labels] : null;
    }

    /// <summary>Formats labels in the syntax of <see cref="Parse"/>, such as rack=r3,zone=a,b.</summary>
    public static string Text(IReadOnlyList<Label> labels) =>
        string.Join(',', labels.Select((l, i) => i > 0 && labels[i - 1].Key == l.Key ? l.Value : l.ToString()));

    /// <summary>Gets the value of a key, or an empty string if the key is absent.</summary>
    public static string ValueOf(IReadOnlyList<Label> labels, string key)
    {
        foreach (var label in labels)
            if (label.Key == key)
                return label.Value;
        return "";
    }

    /// <summary>Determines whether the member has one of the wanted values for each wanted key.</summary>
    public static bool Matches(IReadOnlyList<Label> wanted, IReadOnlyList<Label> member)
    {
        for (int i = 0; i < wanted.Count; )
        {
            string key = wanted[i].Key;
            bool isThere = false;
            for (; i < wanted.Count && wanted[i].Key == key; i++)
                isThere |= member.Contains(wanted[i]);
            if (!isThere)
                return false;
        }
        return true;
    }

    public static void Write(ByteWriter w, IReadOnlyList<Label> labels)
    {
        w.Int32(labels.Count);
        foreach (var label in labels)
        {
            w.Text(label.Key);
            w.Text(label.Value);
        }
    }

    /// <summary>Reads a list, or returns null if it is malformed or unsorted.</summary>
    public static Label[]? Read(ref ByteReader r)
    {
        var labels = new Label[r.Count(8)];
        bool isList = labels.Length <= MaxCount;
        for (int i = 0; i < labels.Length; i++)
        {
            labels[i] = new Label(r.Text(), r.Text());
            isList &=
                IsValidPart(labels[i].Key) && IsValidPart(labels[i].Value) && (i == 0 || s_order.Compare(labels[i - 1], labels[i]) < 0);
        }
        return r.Ok && isList ? labels : null;
    }

    private static readonly Comparer<Label> s_order = Comparer<Label>.Create(
        static (a, b) => string.CompareOrdinal(a.Key, b.Key) is not 0 and var order ? order : string.CompareOrdinal(a.Value, b.Value)
    );

    /// <summary>Splits the input into labels. Spaces around "=" are ignored, and all other spaces are separators.</summary>
    private static string[] PartsOf(string text) =>
        string.Join('=', text.Split('=').Select(static side => side.Trim()))
            .Split([',', ';', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static bool IsValidPart([NotNullWhen(true)] string? text) =>
        text is { Length: > 0 and <= MaxChars }
        && text.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_' or '.' or '/');
}
