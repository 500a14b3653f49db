using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Tells a peer how far this member's journals are durable, before any protocol message that may rely on it (storage.md §6.5). A peer that
/// has received an acknowledgment therefore recognizes every copy of the directory that lacks the acknowledged entries.
/// </summary>
internal sealed class JournalProgress(MemberStore store, Mesh mesh, PeerFacts facts, StaleDirectoryDetector ownDirectory, bool isKeyed)
{
    private readonly ulong[] _sent = new ulong[256]; // by peer: the sum of both positions

    public void OnLinkUp(ReplicaId peer) => _sent[peer.Value] = 0;

    public void SendIfAdvanced(ReplicaId to)
    {
        ulong written = store.Written;
        ulong mapped = store.Mapped?.Written ?? 0;
        bool hasAdvanced = written + mapped != _sent[to.Value];
        Mutants.Swap(Mutant.ProgressOnlyAnnounced, ref hasAdvanced, false);
        if (!hasAdvanced || !facts.Has(to, MemberFeatures.Of(Since.JournalProgress) | MemberFeatures.RegisterProgress))
            return;
        if (mesh.Begin(to, FrameKind.JournalProgress) is not { } w)
            return;
        w.UInt64(written);
        w.UInt64(mapped);
        if (isKeyed)
            ownDirectory.ReceiptFor(written).Write(w);
        mesh.End(to);
        _sent[to.Value] = written + mapped;
    }
}
