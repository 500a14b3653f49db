using System.Diagnostics.CodeAnalysis;

namespace Quorate.Wire;

/// <summary>What an operator says of a member: zone=a. In small letters, since case does not count.</summary>
internal readonly record struct Label(string Key, string Value)
{
    public override string ToString() => $"{Key}={Value}";
}

/// <summary>
/// Labels are a list that is sorted by key, then by value. A member has one value for a key. A group may name several, and each will do:
/// zone=a,b.
/// </summary>
internal static class Labels
{
    /// <summary>Keys by which replicas are spread (partitions.md §6).</summary>
    public const string Zone = "zone", Rack = "rack";

    /// <summary>In one list.</summary>
    public const int Most = 32;

    /// <summary>Of a key, and of a value.</summary>
    public const int MostChars = 63;

    /// <summary>As people type them: zone=a, Rack = r3. Null: there is one that is none, and why says so in a line.</summary>
    /// <param name="text">Labels with commas, semicolons or blanks between them.</param>
    /// <param name="isChoice">A part without a key is another value for the key before it.</param>
    /// <param name="why">What is wrong with which part.</param>
    public static Label[]? Parse(string text, bool isChoice, out string why)
    {
        var labels = new SortedSet<Label>(s_order);
        string key = "";
        foreach (string part in PartsOf(text))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals >= 0) key = part[..equals].ToLowerInvariant();
            var label = new Label(key, part[(equals + 1)..].ToLowerInvariant());
            if (equals < 0 && (!isChoice || key.Length == 0))
            {
                why = $"'{part}' is no label: write KEY=VALUE, as in zone=a";
                return null;
            }
            if (!IsWord(label.Key) || !IsWord(label.Value))
            {
                why = $"'{part}' is no label: key and value have 1 to {MostChars} letters, digits, \"-\", \"_\", \".\" and \"/\" each, "
                    + "as in zone=a";
                return null;
            }
            if (!isChoice && labels.FirstOrDefault(l => l.Key == label.Key) is { Key: not null } other && other != label)
            {
                why = $"a member has one {label.Key}, and not both {other.Value} and {label.Value}";
                return null;
            }
            labels.Add(label);
        }
        why = labels.Count <= Most ? "" : $"there are {labels.Count} labels, and {Most} are the most";
        return why.Length == 0 ? [.. labels] : null;
    }

    /// <summary>As <see cref="Parse"/> reads it: rack=r3,zone=a,b.</summary>
    public static string Text(IReadOnlyList<Label> labels) =>
        string.Join(',', labels.Select((l, i) => i > 0 && labels[i - 1].Key == l.Key ? l.Value : l.ToString()));

    /// <summary>Empty when there is none.</summary>
    public static string ValueOf(IReadOnlyList<Label> labels, string key)
    {
        foreach (var label in labels)
            if (label.Key == key) return label.Value;
        return "";
    }

    /// <summary>The member has one of the values for each key that the group names.</summary>
    public static bool Suit(IReadOnlyList<Label> wanted, IReadOnlyList<Label> member)
    {
        for (int i = 0; i < wanted.Count;)
        {
            string key = wanted[i].Key;
            bool isThere = false;
            for (; i < wanted.Count && wanted[i].Key == key; i++) isThere |= member.Contains(wanted[i]);
            if (!isThere) return false;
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

    /// <summary>Null when these are no labels, or not in order.</summary>
    public static Label[]? Read(ref ByteReader r)
    {
        var labels = new Label[r.Count(8)];
        bool isList = labels.Length <= Most;
        for (int i = 0; i < labels.Length; i++)
        {
            labels[i] = new Label(r.Text(), r.Text());
            isList &= IsWord(labels[i].Key) && IsWord(labels[i].Value) && (i == 0 || s_order.Compare(labels[i - 1], labels[i]) < 0);
        }
        return r.Ok && isList ? labels : null;
    }

    private static readonly Comparer<Label> s_order = Comparer<Label>.Create(static (a, b) =>
        string.CompareOrdinal(a.Key, b.Key) is not 0 and var order ? order : string.CompareOrdinal(a.Value, b.Value));

    /// <summary>Blanks around "=" belong to neither side, and all others stand between labels.</summary>
    private static string[] PartsOf(string text) =>
        string.Join('=', text.Split('=').Select(static side => side.Trim()))
            .Split([',', ';', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static bool IsWord([NotNullWhen(true)] string? text) => text is { Length: > 0 and <= MostChars }
        && text.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_' or '.' or '/');
}
