using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>The acceptor state at the previous invariant check, and the registers that the last step changed.</summary>
internal sealed class CasPaxosShadow
{
    public SortedDictionary<string, (Ballot Promised, Ballot Accepted)> Acceptors { get; } = new(StringComparer.Ordinal);
    public List<string> Touched { get; } = [];
    public bool Inactive { get; set; }
    public long Epoch { get; set; }
    public RegisterAges Ages { get; set; } = RegisterAges.None;

    public CasPaxosShadow Copy()
    {
        var copy = new CasPaxosShadow
        {
            Ages = Ages,
            Inactive = Inactive,
            Epoch = Epoch,
        };
        foreach (var (key, acceptor) in Acceptors)
            copy.Acceptors.Add(key, acceptor);
        copy.Touched.AddRange(Touched);
        return copy;
    }
}

/// <summary>Checks the local invariants of paxos.md §10 on the registers that each step changed.</summary>
internal static class CasPaxosInvariants
{
    public static void CheckLocal(CasPaxosCore core, CasPaxosShadow shadow)
    {
        var s = core.State;
        foreach (string key in shadow.Touched)
        {
            if (!s.Registers.TryGetValue(key, out var register))
            {
                shadow.Acceptors.Remove(key); // erased (rule 10)
                continue;
            }
            var (promised, accepted) = shadow.Acceptors.GetValueOrDefault(key);
            PaxosInvariants.CheckAcceptor(register.Acceptor, promised, accepted, key);
            shadow.Acceptors[key] = (register.Acceptor.Promised, register.Acceptor.Accepted);
            if (s.Proposers.TryGetValue(key, out var proposer))
                CheckProposer(s, key, proposer, register);
        }
        Invariant.That(s.Epoch.Number >= shadow.Epoch, "EpochsInOrder", $"epoch {shadow.Epoch}, then {s.Epoch.Number}");
        if (s.Epoch.Number > shadow.Epoch)
            shadow.Ages = RegisterAges.None; // ages restart in each epoch
        shadow.Epoch = s.Epoch.Number;
        Invariant.That(s.Ages.Age >= shadow.Ages.Age && s.Ages.Floor >= shadow.Ages.Floor, "AgesGrow", $"{shadow.Ages}, then {s.Ages}");
        foreach (var (id, age) in shadow.Ages.Min)
            Invariant.That(s.Ages.MinOf(id) >= age, "AgesGrow", $"the minimum age of {id} fell from {age} to {s.Ages.MinOf(id)}");
        shadow.Ages = s.Ages;
        Invariant.That(s.Delivered <= s.Log.Last, "DeliverInOrder", $"delivered {s.Delivered}, last {s.Log.Last}");
        Invariant.That(
            s.InactiveReason is null || !shadow.Inactive || shadow.Touched.Count == 0,
            "AsideIsSilent",
            "an inactive member promised or voted"
        );
        shadow.Inactive = s.InactiveReason is not null;
        Invariant.That(s.QueuedBytes >= 0 && s.QueuedBytes <= core.Options.MaxQueuedBytes, "QueueBounded", $"{s.QueuedBytes} bytes wait");
    }

    private static void CheckProposer(CasPaxosState s, string key, Proposer proposer, Register register)
    {
        if (proposer.Next is { } next)
        {
            Invariant.That(next.Ballot.Owner == s.Self, "BallotUnique", $"{key}: the next ballot {next.Ballot} is not its own");
            Invariant.That(
                register.Acceptor.Promised >= next.Ballot,
                "PromiseDurable",
                $"{key}: the next ballot {next.Ballot} is above its own promise {register.Acceptor.Promised}"
            );
        }
        if (proposer.Attempt is not { } attempt)
            return;
        Invariant.That(
            attempt.Ballot.IsNone || attempt.Ballot.Owner == s.Self,
            "BallotUnique",
            $"{key}: proposes in {attempt.Ballot}, which is not its own"
        );
        Invariant.That(
            attempt.Phase == ProposerPhase.Waiting || register.Acceptor.Promised >= attempt.Ballot,
            "PromisedMonotone",
            $"{key}: proposes in {attempt.Ballot} above its own promise {register.Acceptor.Promised}"
        );
    }
}
