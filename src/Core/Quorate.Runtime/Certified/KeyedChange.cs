using Quorate.Runtime.Signatures;

namespace Quorate.Runtime.Certified;

/// <summary>A membership change in a group with keys.</summary>
/// <param name="With">The member to add or replace, or <see langword="null"/>.</param>
/// <param name="Without">Otherwise, the member to remove.</param>
internal readonly record struct KeyedChange(ConfiguredMember? With, ReplicaId Without)
{
    public static bool AreEqual(ClusterConfiguration first, ClusterConfiguration second) =>
        first.Encode().AsSpan().SequenceEqual(second.Encode());

    public ClusterConfiguration ApplyTo(ClusterConfiguration present) => With is null ? present.Without(Without) : present.With(With);

    /// <summary>Determines whether this change is what has turned one configuration into the next.</summary>
    public bool Leads(ClusterConfiguration from, ClusterConfiguration to) => Validate(from) is null && AreEqual(ApplyTo(from), to);

    /// <summary>Returns why the change cannot be made, or <see langword="null"/>.</summary>
    public string? Validate(ClusterConfiguration present)
    {
        if (With is not { } with)
            return present.Find(Without) is null
                ? $"member {Without.Value} is not in the configuration"
                : KeyedGroup.RefusalOf(present.Members.Length - 1);
        if (present.Find(with.Id) is { } former && (former.Directory == with.Directory || former.Key == with.Key))
            return $"member {with.Id.Value} already has this directory or key: a replacement needs a new directory and a new key";
        foreach (var m in present.Members)
            if (m.Id != with.Id && (m.Directory == with.Directory || m.Key == with.Key || m.Address == with.Address))
                return $"the directory, key or address belongs to member {m.Id.Value}";
        return KeyedGroup.RefusalOf(present.With(with).Members.Length);
    }

    /// <summary>Returns why a member could not restart after an addition, or <see langword="null"/>.</summary>
    public string? ValidateGrowth(ClusterConfiguration present, Func<int, string?> validateSize) =>
        With is not null && present.Find(With.Id) is null ? validateSize(present.Members.Length + 1) : null;
}
