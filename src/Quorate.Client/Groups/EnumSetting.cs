namespace Quorate.Client;

/// <summary>Converts between an enum and the string property that stores the same option.</summary>
/// <param name="texts">The string for each value of the enum, in order.</param>
internal sealed class EnumSetting<T>(params string[] texts)
    where T : struct, Enum
{
    /// <summary>Returns an undefined value for an invalid string, which the validation of the options reports.</summary>
    public T Parse(string text) => (T)Enum.ToObject(typeof(T), Array.IndexOf(texts, text));

    public string Format(T value) =>
        Array.IndexOf(Enum.GetValues<T>(), value) is >= 0 and var index
            ? texts[index]
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"The value is not a {typeof(T).Name}.");

    /// <summary>Keeps an invalid string if the value is unchanged, because the binder assigns each property its own value.</summary>
    public string Replace(string current, T value) => Parse(current).Equals(value) ? current : Format(value);
}

/// <summary>The conversions of the options of a group.</summary>
internal static class GroupSettings
{
    public static EnumSetting<QuorateStorageLevel> Storage { get; } = new("disk", "mapped", "memory");

    public static EnumSetting<QuorateGroupProtocol> Protocol { get; } = new("raft", "multi-paxos", "zab", "primary-backup", "gossip");
}
