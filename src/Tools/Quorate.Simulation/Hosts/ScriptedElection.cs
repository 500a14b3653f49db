using Quorate.Protocols.Zab;

namespace Quorate.Simulation.Hosts;

/// <summary>An election whose result a script sets. Any result is allowed, because elections are only advisory.</summary>
internal sealed class ScriptedElection : IElection
{
    public Vote Next;

    public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox) => Vote.None;

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox) => Vote.None;

    public Vote Wake(long now, Outbox outbox)
    {
        var value = Next;
        Next = Vote.None;
        return value;
    }

    public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end) { }

    public void OnLinkUp(ReplicaId peer, Outbox outbox) { }

    public Vote CurrentVote => Vote.None;
    public long NextWake => Next.Leader.IsNone ? Instant.Never : 0;

    public IElection Copy() => new ScriptedElection { Next = Next };

    public void AddTo(ref Fingerprint print) => print.Add((ulong)Next.Leader.Value);
}
