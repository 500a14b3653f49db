namespace Quorate.Protocols.Paxos;

/// <summary>The acceptor state at the previous invariant check.</summary>
internal sealed class PaxosShadow
{
    public Ballot Promised { get; set; }
    public Ballot Accepted { get; set; }

    public PaxosShadow Copy() => new() { Promised = Promised, Accepted = Accepted };
}

/// <summary>Checks the local invariants of paxos.md §10 after every step.</summary>
internal static class PaxosInvariants
{
    public static void CheckLocal(PaxosState s, PaxosShadow shadow)
    {
        CheckAcceptor(s.Acceptor, shadow.Promised, shadow.Accepted, "");
        (shadow.Promised, shadow.Accepted) = (s.Acceptor.Promised, s.Acceptor.Accepted);
        if (s.Phase != ProposerPhase.Idle)
            Invariant.That(s.Ballot.Owner == s.Self, "BallotUnique", $"proposes in {s.Ballot}, which is not its own");
        if (s.Phase == ProposerPhase.Accepting)
            Invariant.That(
                s.Promises.Count >= Quorums.Majorities.Of(s.Configuration.VoterCount),
                "P2c",
                $"proposes after {s.Promises.Count} promises"
            );
    }

    /// <summary>Checks one acceptor against its previous promised and accepted ballots.</summary>
    public static void CheckAcceptor(in Acceptor now, Ballot promised, Ballot accepted, string where)
    {
        Invariant.That(now.Promised >= promised, "PromisedMonotone", $"{where} promised {promised}, then {now.Promised}"); // P1a
        Invariant.That(now.Promised >= now.Accepted, "PromisedMonotone", $"{where} voted in {now.Accepted} and promised {now.Promised}"); // bug 3
        Invariant.That(now.Accepted >= accepted, "AcceptedBallotMonotone", $"{where} voted in {accepted}, then in {now.Accepted}");
    }
}
