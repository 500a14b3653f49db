namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Adapts <see cref="ViewRules"/> to the group catalog.</summary>
internal sealed class CatalogedViews : IViewRules
{
    public static CatalogedViews Instance { get; } = new();

    public byte[] CreateInitial(ClusterConfiguration formed, bool isAsynchronous) =>
        View.CreateInitial(
                formed.Members.Select(static m => new ReplicaIncarnation(m.Id, m.Directory, 0)),
                mode: isAsynchronous ? ReplicationMode.Async : ReplicationMode.Sync
            )
            .Encode()
            .Span.ToArray();

    public byte[]? Decide(ReadOnlySpan<byte> row, ReadOnlySpan<byte> request)
    {
        if (ViewRequest.Decode(request) is not { } asked || !IsOfReplicas(asked.Kind))
            return null;
        return View.Decode(row) is { } now ? Next(now, asked) : null;
    }

    public byte[] Admit(ReadOnlySpan<byte> row, ConfiguredMember coming) =>
        Next(Read(row), new ViewRequest(ViewRequestKind.Admit, Of: new ReplicaIncarnation(coming.Id, coming.Directory, 0)))
        ?? row.ToArray();

    public byte[]? Dismiss(ReadOnlySpan<byte> row, ReplicaId going, ConfiguredMember? coming)
    {
        var now = Read(row);
        var incarnation = now.IncarnationOf(going);
        if (incarnation.IsNone)
            return row.ToArray();
        bool hasCome = coming is null || IsInSync(row, coming);
        Mutants.Swap(Mutant.OldBackupLeavesFirst, ref hasCome, true);
        if (!hasCome)
            return null;
        var result = ViewRules.Decide(
            now,
            new ViewRequest(ViewRequestKind.Dismiss, Of: incarnation) { Term = now.Term, Version = now.Version }
        );
        return result.Refusal is null ? result.View.Encode().Span.ToArray() : null;
    }

    public byte[]? Promote(ReadOnlySpan<byte> row, ReplicaId member, out string refusal)
    {
        var now = Read(row);
        var named = new ViewRequest(ViewRequestKind.AcceptLoss, Of: now.IncarnationOf(member)) { Term = now.Term, Version = now.Version };
        var result = ViewRules.Decide(now, named);
        refusal = result.Refusal ?? "";
        return result.Refusal is null ? result.View.Encode().Span.ToArray() : null;
    }

    public byte[] CreateRecovered(ReadOnlySpan<byte> row, ClusterConfiguration formed, ulong term)
    {
        var former = Read(row);
        var replicas = formed
            .Members.OrderBy(static m => m.Id)
            .Select(static m => (m.Voter, Seat: new ReplicaIncarnation(m.Id, m.Directory, 0)))
            .ToArray();
        return new View
        {
            Term = Math.Max(former.Term, term),
            Version = former.Version + 1,
            Mode = former.Mode,
            MinInSync = former.MinInSync,
            Losses = former.Losses,
            LossTerm = former.LossTerm,
            InSync = [.. replicas.Where(static s => s.Voter).Select(static s => s.Seat)],
            Learners = [.. replicas.Where(static s => !s.Voter).Select(static s => s.Seat)],
        }
            .Encode()
            .Span.ToArray();
    }

    public bool HasEnded(ReadOnlySpan<byte> row, Func<ReplicaId, bool> hasEnded)
    {
        if (View.Decode(row) is not { } now)
            return false;
        var holders = now.InSync.Length > 0 ? now.InSync : now.Eligible;
        Mutants.Swap(Mutant.LastInSyncForgotten, ref holders, now.Learners);
        return holders.Length == 0 || Array.Exists(holders, s => hasEnded(s.Id));
    }

    public bool IsInSync(ReadOnlySpan<byte> row, ConfiguredMember member) =>
        Array.Exists(Read(row).InSync, s => (s.Id, s.Directory) == (member.Id, member.Directory));

    public ulong DirectoryOf(ReadOnlySpan<byte> row, ReplicaId member) => Read(row).IncarnationOf(member).Directory;

    /// <summary>Returns whether a replica may send this request. Only the catalog assigns replicas, and operators accept losses.</summary>
    private static bool IsOfReplicas(ViewRequestKind kind) =>
        kind is not (ViewRequestKind.Admit or ViewRequestKind.Dismiss or ViewRequestKind.AcceptLoss);

    private static View Read(ReadOnlySpan<byte> row) =>
        View.Decode(row) ?? throw new FormatException("a newer release wrote this partition's view: upgrade this member");

    private static byte[]? Next(View now, ViewRequest asked)
    {
        var next = ViewRules.Decide(now, asked).View;
        return ReferenceEquals(next, now) ? null : next.Encode().Span.ToArray();
    }
}
