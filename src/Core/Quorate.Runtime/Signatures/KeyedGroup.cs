using System.ComponentModel;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Signatures;

/// <summary>
/// Describes a group whose members sign their messages. Each member derives the first configuration and the group's identity from the
/// shared keys file alone, so a Byzantine member cannot give different ones to different peers (pbft.md §17 H6).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeyedGroup
{
    /// <summary>The minimum number of members, which tolerates one Byzantine member (C99 §2).</summary>
    public const int LeastMembers = 4;

    /// <summary>The value that replaces the partition number in signatures that authenticate links.</summary>
    public const int Links = -1;

    private readonly Digest _incarnation;

    /// <summary>Describes a group. A member that joins after bootstrap also needs the <paramref name="later"/> electorates.</summary>
    internal KeyedGroup(
        string protocol,
        IEnumerable<ConfiguredMember> members,
        IReadOnlyList<Electorate>? later = null,
        GroupRules? rules = null
    )
    {
        Later = later ?? [];
        Rules = rules ?? new GroupRules();
        Formed = new BootstrapRecord(
            1,
            new ClusterConfiguration(members, rule: new QuorumRule(QuorumKind.Byzantine)),
            protocol,
            string.Join('\n', Rules.Lines())
        );
        Invariant.That(Array.TrueForAll(Formed.Members, m => m is { Voter: true, Key.IsNone: false } && m.Directory != 0), "GroupHasKeys");
        _incarnation = Digest.Of(Formed.Encode());
    }

    /// <summary>Checks whether a group can have the specified number of members.</summary>
    /// <returns>An error message, or <see langword="null"/> if the number is valid.</returns>
    public static string? RefusalOf(int members) =>
        members is >= LeastMembers and <= Limits.MaxVoters
            ? null
            : string.Create(
                System.Globalization.CultureInfo.InvariantCulture,
                $"{members} members are listed; pbft needs at least {LeastMembers}, and at most {Limits.MaxVoters} may vote"
            );

    /// <summary>Gets the bootstrap record that every member stores.</summary>
    internal BootstrapRecord Formed { get; }

    internal GroupRules Rules { get; }

    /// <summary>Gets the configurations that took effect after bootstrap, in order. They do not change the group's identity.</summary>
    internal IReadOnlyList<Electorate> Later { get; }

    /// <summary>Gets the newest configuration in the keys file.</summary>
    internal ClusterConfiguration Latest => Later.Count > 0 ? Later[^1].Configuration : Formed.Configuration;

    internal Electorate LatestElectorate => Later.Count > 0 ? Later[^1] : new Electorate(0, 0, Formed.Configuration);

    /// <summary>
    /// Returns the domain that every signature covers (pbft.md §10), so that it is invalid in any other group, incarnation or partition.
    /// </summary>
    internal Digest Domain(int partition)
    {
        var w = new ByteWriter(64);
        w.Bytes("quorate-pbft-v1"u8);
        _incarnation.Write(w);
        w.Int32(partition);
        return Digest.Of(w.Written);
    }
}
