using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Fencing;

/// <summary>Runs linearizable reads that belong to no session. A read that cannot be served is dropped, and its caller retries.</summary>
internal sealed class PartitionReads
{
    private const int MaxPending = 16 * 1024;
    private const long TimeoutMicros = 5_000_000;
    private readonly Queue<Read> _pending = new();

    /// <summary>Calls <paramref name="read"/> when the replica has applied everything that was acknowledged before this call.</summary>
    /// <returns><see langword="false"/> if the replica is missing or does not serve, or if too many reads are pending.</returns>
    public bool TryBegin(Instant now, Partition? partition, Action<SessionHost> read)
    {
        Expire(now);
        if (partition is not { Failure: null, Sessions: { Serving: true } sessions } || _pending.Count >= MaxPending)
            return false;
        var pending = new Read(sessions, read, now.Micros + TimeoutMicros);
        _pending.Enqueue(pending);
#if MUTANTS
        if (Mutants.On(Mutant.FenceFloorUnsynced))
        {
            pending.OnSynced(0);
            return true;
        }
#endif
        sessions.Sync(pending);
        return true;
    }

    /// <summary>Forgets the oldest reads while they are complete or have timed out.</summary>
    public void Expire(Instant now)
    {
        while (_pending.TryPeek(out var oldest) && (oldest.IsGone || oldest.Deadline <= now.Micros))
            _pending.Dequeue().IsGone = true;
    }

    private sealed class Read(SessionHost sessions, Action<SessionHost> read, long deadline) : SessionConnection
    {
        public long Deadline => deadline;

        public override void OnSynced(long token)
        {
            IsGone = true;
            if (sessions.Serving)
                read(sessions);
        }

        public override void Disconnect(string reason) => IsGone = true;

        public override void OnHandshake(in AttachResult result) => throw NoSession();

        public override void BeforeApply() => throw NoSession();

        public override void OnApplied(long zxid, ReadOnlySpan<byte> result) => throw NoSession();

        private static InvariantException NoSession() => new("ReadsHaveNoSession", "a read without a session received a write's result");
    }
}
