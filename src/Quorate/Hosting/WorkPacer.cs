using Quorate.Runtime;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>
/// Adapts the work of other threads to the load. It sets the pace of background disk work, and after a turn with one or two requests lets
/// the event loop sign, which avoids waking another thread.
/// </summary>
/// <param name="signatures">The signing threads, or null in groups without keys.</param>
internal sealed class WorkPacer(Member member, MemberFrontends frontends, FileDisk disk, SignatureThreads? signatures)
{
    private const int MaxInlineSignatures = 6;
    private const int MaxInlineWindowBytes = 1024;
    private long _requests;
    private long _frames;
    private long _writtenWithSpares;

    /// <summary>Called once per turn, before the member is polled.</summary>
    public void Update()
    {
        long requests = frontends.Received;
        long frames = member.Mesh.FramesReceived;
        bool isQuiet = requests - _requests <= 2 && frames - _frames <= 4 && member.Sessions.WindowBytes <= MaxInlineWindowBytes;
        signatures?.InlineBudget = isQuiet ? MaxInlineSignatures : 0;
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
