namespace Quorate.Protocols.Paxos;

/// <summary>
/// An acceptor's state for one decision, stored as one durable record (PMS §2.2): the highest promised ballot and the last vote. The two
/// ballots must remain separate (paxos.md, bug 20).
/// </summary>
internal struct Acceptor
{
    public Ballot Promised;
    public Ballot Accepted;

    /// <summary>The accepted value, which is empty if <see cref="Accepted"/> is none.</summary>
    public Payload Value;

    /// <summary>Phase 1b: returns whether no higher ballot was promised. A repeat is allowed, because replies may be lost.</summary>
    public readonly bool MayPromise(Ballot ballot) => ballot >= Promised;

    /// <summary>Phase 2b: returns whether no higher ballot was promised (P1a).</summary>
    public readonly bool MayAccept(Ballot ballot)
    {
        bool may = ballot >= Promised;
        Mutants.Swap(Mutant.PaxosAcceptBelowPromise, ref may, ballot > Accepted);
        return may;
    }

    /// <summary>
    /// Accepts a value. This also raises the promise, even if no Prepare for the ballot was received (paxos.md, bug 3). If
    /// <paramref name="next"/> is given, that ballot is promised together with the vote (CAS §2.2.1).
    /// </summary>
    public void Vote(Ballot ballot, in Payload value, Ballot next = default)
    {
        Accepted = ballot;
        Value = value;
        var promised = next > ballot ? next : ballot;
        Mutants.Swap(Mutant.PaxosAcceptKeepsPromise, ref promised, Promised);
        Promised = promised;
    }

    public readonly void Write(ByteWriter into)
    {
        Promised.Write(into);
        Accepted.Write(into);
        into.UInt32(Value.Checksum);
        into.Sized(Value.Span);
    }

    /// <summary>Reads an acceptor's record, and fails the reader if it is invalid.</summary>
    public static Acceptor Read(ref ByteReader from)
    {
        var acceptor = new Acceptor { Promised = Ballot.Read(ref from), Accepted = Ballot.Read(ref from) };
        uint checksum = from.UInt32();
        var value = from.Sized();
        if (from.Ok && Crc32C.Of(value) != checksum)
            from.Fail();
        if (from.Ok)
            acceptor.Value = Payload.Of(value.ToArray());
        return acceptor;
    }
}
