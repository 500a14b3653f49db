using Quorate.Runtime;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>
/// Chooses the thread that syncs a batch. After a turn with one or two requests the event loop syncs, which avoids waking another thread.
/// Under load the journal's thread syncs one batch while the next accumulates (DESIGN §4). It also sets the pace of background work.
/// </summary>
/// <param name="signatures">The signing threads, to which the same choice applies; null in groups without keys.</param>
internal sealed class SyncScheduler(Member member, MemberFrontends frontends, FileDisk disk, SignatureThreads? signatures)
{
    private const int MaxInlineSignatures = 6;
    private const int MaxInlineWindowBytes = 1024;
    private long _requests;
    private long _frames;
    private long _writtenWithSpares;

    /// <summary>Called once per turn, before the member is polled.</summary>
    public void Choose()
    {
        long requests = frontends.Received;
        long frames = member.Mesh.FramesReceived;
        disk.MaySyncHere = requests - _requests <= 2 && frames - _frames <= 4;
        if (signatures is not null)
        {
            // PBFT needs several consecutive syncs per decision, so the event loop must not block on them while more than a few writes
            // wait.
            disk.MaySyncHere &= member.Sessions.WindowBytes <= MaxInlineWindowBytes;
            signatures.InlineBudget = disk.MaySyncHere ? MaxInlineSignatures : 0;
        }
        _requests = requests;
        _frames = frames;
        UpdateThrottle();
    }

    /// <summary>Slows background work, unless something waits for it or the journal will soon need the next segment.</summary>
    private void UpdateThrottle()
    {
        var journal = member.Store.Journal;
        if (journal.Segments.Spare >= SegmentRing.MinSpares)
            _writtenWithSpares = journal.BytesWritten;
        bool isUrgent = journal.LowSpace || journal.BytesWritten - _writtenWithSpares > member.Options.Storage.SegmentBytes / 4 * 3;
        isUrgent |= journal.Segments.Spare == 0 || member.Store.Snapshots.IsAwaited;
        // The mapped store shares the background thread, and its journal does not set the pace.
        if (member.Store.Mapped is { } mapped)
            isUrgent |= mapped.Snapshots.IsBusy || mapped.Journal.Segments.Spare < SegmentRing.MinSpares;
        var pace = frontends.Backups.HasClients ? BackgroundPace.Backup : BackgroundPace.Routine;
        disk.Background.Update(isUrgent ? BackgroundPace.Urgent : pace, journal.BytesWritten);
    }
}
