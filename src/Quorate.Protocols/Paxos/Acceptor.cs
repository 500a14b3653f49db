namespace Quorate.Protocols.Paxos;

/// <summary>
/// An acceptor's state for one decision, stored as one durable record (PMS §2.2): the highest promised ballot and the last vote. The two
/// ballots must remain separate (paxos.md, bug 20).
/// </summary>
internal struct Acceptor
{
    public Ballot Promised;
    public Ballot Accepted;

    /// <summary>Of the vote; empty where <see cref="Accepted"/> is none.</summary>
    public Payload Value;

    /// <summary>Phase 1b: nothing above was promised. The same ballot is answered again, for the first answer may be lost.</summary>
    public readonly bool MayPromise(Ballot ballot) => ballot >= Promised;

    /// <summary>Phase 2b: P1a, it has not promised otherwise.</summary>
    public readonly bool MayAccept(Ballot ballot)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PaxosAcceptBelowPromise)) return ballot > Accepted;
#endif
        return ballot >= Promised;
    }

    /// <summary>The vote raises the promise too, though no Prepare of that ballot was ever seen here (paxos.md, bug 3). With <paramref name="next"/>, it promises that one along with the vote (CAS §2.2.1).</summary>
    public void Vote(Ballot ballot, in Payload value, Ballot next = default)
    {
        Accepted = ballot;
        Value = value;
#if MUTANTS
        if (Mutants.On(Mutant.PaxosAcceptKeepsPromise)) return;
#endif
        Promised = next > ballot ? next : ballot;
    }

    public readonly void Write(ByteWriter into)
    {
        Promised.Write(into);
        Accepted.Write(into);
        into.UInt32(Value.Checksum);
        into.Sized(Value.Span);
    }

    /// <summary>Fails the reader on what is no acceptor's record.</summary>
    public static Acceptor Read(ref ByteReader from)
    {
        var acceptor = new Acceptor { Promised = Ballot.Read(ref from), Accepted = Ballot.Read(ref from) };
        uint checksum = from.UInt32();
        var value = from.Sized();
        if (from.Ok && Crc32C.Of(value) != checksum) from.Fail();
        if (from.Ok) acceptor.Value = Payload.Of(value.ToArray());
        return acceptor;
    }
}
