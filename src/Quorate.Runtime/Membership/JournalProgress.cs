using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Tells a peer how far this member's journals are durable, before any protocol message that may rely on it (storage.md §6.5). A peer that
/// has received an acknowledgment therefore recognizes every copy of the directory that lacks the acknowledged entries.
/// </summary>
internal sealed class JournalProgress(Member member)
{
    private readonly ulong[] _sent = new ulong[256]; // by peer: the sum of both positions

    public void OnLinkUp(ReplicaId peer) => _sent[peer.Value] = 0;

    public void SendIfAdvanced(ReplicaId to)
    {
        ulong written = member.Store.Written;
        ulong mapped = member.Store.Mapped?.Written ?? 0;
        bool hasAdvanced = written + mapped != _sent[to.Value];
        Mutants.Swap(Mutant.ProgressOnlyAnnounced, ref hasAdvanced, false);
        if (!hasAdvanced || !member.Facts.Has(to, MemberFeatures.Of(Since.JournalProgress) | MemberFeatures.RegisterProgress))
            return;
        if (member.Mesh.Begin(to, FrameKind.JournalProgress) is not { } w)
            return;
        w.UInt64(written);
        w.UInt64(mapped);
        if (member.Options.Protocol.Keyed)
            member.StaleDirectories.ReceiptFor(written).Write(w);
        member.Mesh.End(to);
        _sent[to.Value] = written + mapped;
    }
}
