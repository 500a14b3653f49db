using Quorate.Runtime;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>
/// Where a batch is synced. A turn that brought a request or two syncs on the main loop, which saves a hop to a sleeping thread and back;
/// under load the journal's thread syncs one batch while the next one gathers (DESIGN §4).
/// </summary>
/// <param name="member">Whose batches.</param>
/// <param name="faces">Its clients.</param>
/// <param name="disk">The real disk.</param>
/// <param name="signatures">The real door of signatures, for which the same holds; null in groups without keys.</param>
internal sealed class SyncPlace(Member member, MemberFaces faces, FileDisk disk, SignatureThreads? signatures)
{
    private const int SignaturesHere = 6, FewBytes = 1024;
    private long _requests, _frames;

    /// <summary>Once a turn, before the member is pumped.</summary>
    public void Choose()
    {
        long requests = faces.Received, frames = member.Mesh.FramesReceived;
        disk.MaySyncHere = requests - _requests <= 2 && frames - _frames <= 4;
        if (signatures is not null)
        {
            // A decision takes several syncs in a row here: while more than a write or two wait, the main loop has better to do than to
            // wait for each of them.
            disk.MaySyncHere &= member.Sessions.WindowBytes <= FewBytes;
            signatures.MayDoHere = disk.MaySyncHere ? SignaturesHere : 0;
        }
        (_requests, _frames) = (requests, frames);
    }
}
