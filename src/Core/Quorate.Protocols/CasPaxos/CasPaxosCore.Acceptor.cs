using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>The acceptor role: makes promises and votes for each register, without interpreting its value.</summary>
internal sealed partial class CasPaxosCore
{
    /// <summary>Rule 2 (phase 1b): promises a ballot and reports the last vote.</summary>
    private void OnPrepare(ReplicaId from, RegisterPrepare m)
    {
        if (S.LogSpaceLow)
            return;
        var register = RegisterOf(m.Key);
        if (m.Age < S.Ages.MinOf(from) || !register.Acceptor.MayPromise(m.Ballot))
        {
            _out.Send(from, new RegisterConflict(m.Key, m.Ballot, register.Acceptor.Promised));
            return;
        }
        if (m.Ballot > register.Acceptor.Promised)
            Promise(m.Key, register, m.Ballot);
        var accepted = register.Acceptor.Accepted;
        var after = register.Ticket;
        Mutants.Swap(Mutant.PaxosPromiseUngated, ref after, Ticket.None);
        Mutants.Swap(Mutant.PaxosPromiseReportsPromised, ref accepted, !accepted.IsNone ? register.Acceptor.Promised : accepted);
        _out.Send(from, new RegisterPromise(m.Key, m.Ballot, accepted, register.Acceptor.Value), after);
    }

    /// <summary>Paxos rule 4 (phase 2b): votes for a state, unless a higher ballot was promised.</summary>
    private void OnAccept(ReplicaId from, RegisterAccept m)
    {
        if (S.LogSpaceLow)
            return;
        var register = RegisterOf(m.Key);
        if (m.Ballot == register.Acceptor.Accepted)
        {
            Invariant.That(
                m.State.Checksum == register.Acceptor.Value.Checksum,
                "BallotUnique",
                $"two states of {m.Key} in ballot {m.Ballot}"
            ); // PMS §2.2
            _out.Send(from, new RegisterVote(m.Key, m.Ballot), register.Ticket);
            return;
        }
        if (m.Age < S.Ages.MinOf(from) || !register.Acceptor.MayAccept(m.Ballot))
        {
            _out.Send(from, new RegisterConflict(m.Key, m.Ballot, register.Acceptor.Promised));
            return;
        }
        Vote(m.Key, register, m.Ballot, m.State, m.Next);
        var after = register.Ticket;
        Mutants.Swap(Mutant.PaxosVoteUngated, ref after, Ticket.None);
        _out.Send(from, new RegisterVote(m.Key, m.Ballot), after);
    }

    private void OnQuery(ReplicaId from, RegisterQuery m)
    {
        var acceptor = S.Registers.TryGetValue(m.Key, out var register) ? register.Acceptor : new Acceptor { Value = Payload.Empty };
        var after = register?.Ticket ?? Ticket.None;
        _out.Send(
            from,
            new RegisterReport(m.Key, m.Token, acceptor.Accepted, acceptor.Value),
            after > S.EpochTicket ? after : S.EpochTicket
        );
    }

    /// <summary>Returns a register's acceptor state. That of an unknown register is empty, and is stored by a promise or vote.</summary>
    private Register RegisterOf(string key) =>
        S.Registers.TryGetValue(key, out var register) ? register : new Register { Acceptor = new Acceptor { Value = Payload.Empty } };

    private void Promise(string key, Register register, Ballot ballot)
    {
        register.Acceptor.Promised = ballot;
        PersistRegister(key, register);
    }

    private void Vote(string key, Register register, Ballot ballot, in Payload state, Ballot next)
    {
        register.Acceptor.Vote(ballot, state, next);
        PersistRegister(key, register);
    }

    private void PersistRegister(string key, Register register)
    {
        S.Registers[key] = register;
        _shadow.Touched.Add(key);
        register.Ticket = Persist(RegisterRecord.Of(key, register.Acceptor));
        if (RegisterState.IsLive(register.Acceptor.Value))
            UnmarkDeleted(key);
        else
            MarkDeleted(key);
        // The next epoch may be decided, and its proposer may have failed.
        if (key == Epoch.Key && register.Acceptor.Value.Length > 0)
            ScheduleGroupCheck();
    }
}
