using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Cli.ZooCfg;

/// <summary>The outcome of one line or option.</summary>
internal enum ZooStatus : byte
{
    Honored,
    NoEffect,
    Overridden,
    Unknown,
    Refused,
}

/// <summary>The file or variable that an entry comes from.</summary>
internal sealed record ZooSource(string Name, int? Line = null)
{
    public static implicit operator ZooSource(string name) => new(name);

    public override string ToString() => Line is null ? Name : $"{Name} line {Line}";
}

/// <summary>One line of zoo.cfg, one <c>-D</c> option or one variable, and how it is understood.</summary>
/// <param name="name">The name as written; an option begins with <c>-D</c>.</param>
internal sealed partial class ZooEntry(string name, string value, ZooSource source)
{
    public const string PropertyPrefix = "-Dzookeeper.";

    public string Name { get; } = name;

    /// <summary>Gets the name as zoo.cfg spells it.</summary>
    public string Key { get; } =
        name.StartsWith(PropertyPrefix, StringComparison.Ordinal) ? name[PropertyPrefix.Length..]
        : name.StartsWith("-D", StringComparison.Ordinal) ? name[2..]
        : name;

    public string Value { get; } = value;

    public ZooSource Source { get; } = source;

    /// <summary>Gets the value before its escapes were decoded.</summary>
    public string RawValue { get; init; } = "";

    /// <summary>Gets whether the entry is an option of the JVM.</summary>
    public bool IsOption { get; init; }

    /// <summary>Gets or sets the row of <see cref="ZooKeys"/>; null for an unknown key.</summary>
    public ZooKey? Row { get; set; }

    public ZooStatus Status { get; private set; }

    public string Meaning { get; private set; } = "";

    public bool IsWarning { get; private set; }

    /// <summary>Gets the value for display. The value of an unknown key is hidden too, because it may be a misspelled secret.</summary>
    public string ShownValue => Value.Length > 0 && (Row is null || Secret().IsMatch(Name)) ? "(hidden)" : Printable(Value);

    public string Message => Printable($"{Name} ({Source}): {Meaning}");

    public bool IsTrue => Value.Equals("true", StringComparison.OrdinalIgnoreCase);

    public bool IsFalse => Value.Equals("false", StringComparison.OrdinalIgnoreCase);

    /// <summary>Records the outcome. A refusal is final, and a warning is kept.</summary>
    public void Mark(ZooStatus status, string meaning, bool isWarning = false)
    {
        if (Status == ZooStatus.Refused)
            return;
        Meaning = IsWarning && status != ZooStatus.Refused ? $"{Meaning}; {meaning}" : meaning;
        Status = status;
        IsWarning = status != ZooStatus.Refused && (IsWarning || isWarning);
    }

    public void Refuse(string reason) => Mark(ZooStatus.Refused, reason);

    public void Warn(string warning) => Mark(Status, warning, isWarning: true);

    /// <summary>Escapes the characters that a terminal would hide or interpret.</summary>
    public static string Printable(string text) =>
        Invisible().Replace(text, static match => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)match.Value[0]:x4}"));

    [GeneratedRegex("password$|superDigest", RegexOptions.IgnoreCase)]
    private static partial Regex Secret();

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Co}\p{Cs}\u00a0]")]
    private static partial Regex Invisible();
}
