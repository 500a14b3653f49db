using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;

namespace Quorate.Protocols.Tests.Leading;

/// <summary>Checks how much log a leader keeps for a peer that has installed the snapshot at index 50 and is still catching up.</summary>
public sealed class CompactionTests
{
    private const int Installed = 50,
        Stored = 100,
        Trailing = 10;

    [Theory]
    [InlineData(Installed, 70, 0, 70)]
    [InlineData(Installed, 60, 0, 60)] // four times the trailing log is the limit
    [InlineData(Installed, 59, 0, Stored - Trailing)]
    [InlineData(Installed, 95, 0, Stored - Trailing)]
    [InlineData(Installed, 70, Stored + 1, Stored)] // the disk is full
    [InlineData(Installed + 1, 70, 0, Stored - Trailing)] // the log was already kept once
    [InlineData(Stored, 70, 0, Stored - Trailing)] // the host asks again, to free space
    public void The_next_snapshot_keeps_the_entries_that_the_peer_needs(long previous, long match, long keepFrom, long begin)
    {
        var state = new RaftState { Snapshot = new SnapshotIdentity(previous, 1, 0) };
        for (int i = 0; i < Stored; i++)
            state.Log.Append(term: 1, payloadBytes: 1);
        var peer = new PeerProgress(new ReplicaId(2), 2)
        {
            State = ProgressState.Replicate,
            SnapshotIndex = Installed,
            Match = match,
        };

        state.Compact<PeerWindow>(
            new SnapshotStored(new SnapshotIdentity(Stored, 1, 0), keepFrom),
            Trailing,
            [peer],
            static _ => true,
            new Outbox()
        );

        Assert.Equal(begin, state.Log.BeginIndex);
    }

    [Theory]
    [InlineData(2 * Stored - Trailing - 1, 2 * Stored - Trailing - 1)]
    [InlineData(2 * Stored - Trailing, 3 * Stored - Trailing)]
    public void The_log_is_kept_until_the_peer_is_near_its_end(long match, long begin)
    {
        var state = new RaftState();
        var peer = new PeerProgress(new ReplicaId(2), 2) { State = ProgressState.Replicate, Match = match };
        peer.OnSnapshotSent(Installed);

        Store(snapshot: Stored, last: 2 * Stored);
        Store(snapshot: 3 * Stored, last: 3 * Stored);

        Assert.Equal(begin, state.Log.BeginIndex);

        void Store(long snapshot, long last)
        {
            while (state.Log.Last < last)
                state.Log.Append(term: 1, payloadBytes: 1);
            var report = new SnapshotStored(new SnapshotIdentity(snapshot, 1, 0), holdAfter: 0);
            state.Compact<PeerWindow>(report, Trailing, [peer], static _ => true, new Outbox());
        }
    }

#if MUTANTS
    [Fact]
    [Trait("Category", "Mutants")]
    public void A_planted_bug_fails_its_test() =>
        PlantedBug.AssertCaught(Mutant.CatchUpEndsEarly, () => The_log_is_kept_until_the_peer_is_near_its_end(Stored + 1, Stored + 1));
#endif
}
