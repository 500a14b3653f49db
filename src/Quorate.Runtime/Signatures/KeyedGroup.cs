using Quorate.Protocols.Pbft;
using Quorate.Runtime.Bootstrap;

namespace Quorate.Runtime.Signatures;

/// <summary>
/// A group whose members sign what they say. Everybody computes its first configuration and its incarnation from the common keys file alone: nobody is asked, so nobody can tell each member another one (pbft.md §17 H6).
/// </summary>
public sealed class KeyedGroup
{
    /// <summary>Fewer bear no liar (C99 §2).</summary>
    public const int LeastMembers = 4;

    /// <summary>In place of a partition: what members sign to open links.</summary>
    public const int Links = -1;

    private readonly Digest _incarnation;

    /// <param name="protocol">How it agrees.</param>
    /// <param name="members">Each with its directory, address and key.</param>
    /// <param name="later">For whoever joins later: who voted since, as the members tell it.</param>
    /// <param name="rules">What it was formed with beside them.</param>
    internal KeyedGroup(string protocol, IEnumerable<ConfiguredMember> members, IReadOnlyList<Electorate>? later = null, GroupRules? rules = null)
    {
        Later = later ?? [];
        Rules = rules ?? new GroupRules();
        Formed = new FormedList(1, new ClusterConfiguration(members, rule: new QuorumRule(QuorumKind.Byzantine)), protocol, string.Join('\n', Rules.Lines()));
        Invariant.That(Array.TrueForAll(Formed.Members, m => m is { Voter: true, Key.IsNone: false } && m.Directory != 0), "GroupHasKeys");
        _incarnation = Digest.Of(Formed.Encode());
    }

    /// <summary>Why so many members are no such group; null when they are.</summary>
    public static string? RefusalOf(int members) => members is >= LeastMembers and <= Limits.MaxVoters ? null
        : string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{members} members are listed; it takes {LeastMembers} to bear one that lies, and {Limits.MaxVoters} may vote");

    /// <summary>What a directory of this group records as formed.</summary>
    internal FormedList Formed { get; }

    internal GroupRules Rules { get; }

    /// <summary>Configurations that came into force since, by number. They make no other group of it.</summary>
    internal IReadOnlyList<Electorate> Later { get; }

    /// <summary>The newest one that is known from the file.</summary>
    internal ClusterConfiguration Latest => Later.Count > 0 ? Later[^1].Configuration : Formed.Configuration;

    /// <summary>Stands in everything that is signed (pbft.md §10): no statement of another group, of this one's earlier life or of another partition counts.</summary>
    internal Digest Domain(int partition)
    {
        var w = new ByteWriter(64);
        w.Bytes("quorate-pbft-v1"u8);
        _incarnation.Write(w);
        w.Int32(partition);
        return Digest.Of(w.Written);
    }
}
