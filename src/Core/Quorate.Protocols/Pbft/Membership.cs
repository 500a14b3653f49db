using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Pbft;

/// <summary>
/// The voters and quorum sizes of one numbered configuration. It decides the slots after <see cref="Above"/> until the next electorate
/// starts (pbft.md §17 H7).
/// </summary>
internal sealed class Electorate
{
    public const int MinBytes = 4 + 8 + 4;

    public Electorate(uint number, long above, ClusterConfiguration configuration)
    {
        Number = number;
        Above = above;
        Configuration = configuration;
        Voters = [.. configuration.Members.Where(m => m.Voter).Select(m => new Signer(m.Id, m.Directory))];
        Quorum = Byzantine.Quorum(Voters.Length);
        WeakQuorum = Byzantine.Weak(Voters.Length);
    }

    public uint Number { get; }
    public long Above { get; }
    public ClusterConfiguration Configuration { get; }

    /// <summary>The voters, sorted by ID. Every array of votes uses the same indexes.</summary>
    public Signer[] Voters { get; }
    public int Quorum { get; }

    /// <summary>f + 1, the smallest number of voters that must include a correct one.</summary>
    public int WeakQuorum { get; }

    public Signer PrimaryOf(View view) => Voters.Length == 0 ? default : Voters[(int)(view.Number % (ulong)Voters.Length)];

    /// <summary>Returns the index of a voter, or -1 if the signer is not a voter.</summary>
    public int IndexOf(Signer signer) => Array.IndexOf(Voters, signer);

    /// <summary>Counts the voters among the signers. Returns 0 unless the list is strictly ascending, so that none counts twice.</summary>
    public int CountOf(Seal[] seals)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PbftSignersUnchecked))
            return seals.Length;
#endif
        int count = 0;
        for (int i = 0; i < seals.Length; i++)
        {
            if (i > 0 && seals[i].By.CompareTo(seals[i - 1].By) <= 0)
                return 0;
            if (IndexOf(seals[i].By) >= 0)
                count++;
        }
        return count;
    }

    public void Write(ByteWriter w)
    {
        w.UInt32(Number);
        w.Int64(Above);
        w.Sized(Configuration.Encode());
    }

    public static Electorate? Read(ref ByteReader r)
    {
        uint number = r.UInt32();
        long above = r.Int64();
        var configuration = ClusterConfiguration.Decode(r.Sized());
        return configuration is null || above < 0 || number > View.MaxConfiguration ? null : new Electorate(number, above, configuration);
    }
}

/// <summary>
/// Up to three consecutive electorates: the previous, the current and the next. It is immutable, part of the replicated state, and
/// certified by every checkpoint.
/// </summary>
internal sealed class Membership
{
    private const int Kept = 3;

    public Membership(Electorate[] electorates)
    {
        Electorates = electorates;
        var w = new ByteWriter(256);
        Write(w);
        Digest = Digest.Of(w.Written);
    }

    public static Membership Initial(ClusterConfiguration configuration) => new([new Electorate(0, 0, configuration)]);

    /// <summary>The electorates, with consecutive ascending numbers.</summary>
    public Electorate[] Electorates { get; }
    public Digest Digest { get; }
    public Electorate Latest => Electorates[^1];

    /// <summary>Returns the electorate that decides a slot, or null if the slot is older than all known electorates.</summary>
    public Electorate? ElectorateAt(long slot)
    {
        for (int i = Electorates.Length - 1; i >= 0; i--)
            if (Electorates[i].Above < slot)
                return Electorates[i];
        return null;
    }

    public Membership With(Electorate next) => new([.. Electorates.TakeLast(Kept - 1), next]);

    public void Write(ByteWriter w)
    {
        w.Int32(Electorates.Length);
        foreach (var e in Electorates)
            e.Write(w);
    }

    public static Membership? Read(ref ByteReader r)
    {
        var electorates = new Electorate[r.Count(Electorate.MinBytes)];
        if (electorates.Length is 0 or > Kept)
            return null;
        for (int i = 0; i < electorates.Length; i++)
        {
            if (
                Electorate.Read(ref r) is not { } e
                || (i > 0 && (e.Number != electorates[i - 1].Number + 1 || e.Above <= electorates[i - 1].Above))
            )
                return null;
            electorates[i] = e;
        }
        return new Membership(electorates);
    }
}
