namespace Quorate.Runtime.Membership;

/// <summary>Notices members that were started with an empty directory but never added, and names the command that adds them.</summary>
internal sealed class WaitingJoiners(Member member)
{
    /// <summary>How long a member waits before it is reported, and how long it is reported after its last announcement.</summary>
    private const long NoticeMicros = 2_000_000;

    private readonly SortedList<byte, (long Since, long Last, bool IsReported)> _waiting = [];

    /// <summary>Records that a member without a cluster has announced itself. Only a serving member knows who is listed.</summary>
    public void OnAnnounced(ReplicaId id)
    {
        if (!member.Serving || member.KnownConfiguration.Find(id) is not null)
            return;
        long now = member.Now.Micros;
        if (!_waiting.TryGetValue(id.Value, out var known) || now - known.Last >= NoticeMicros)
            known = (now, now, false);
        bool isDue = now - known.Since >= NoticeMicros;
        if (isDue && !known.IsReported)
            member.Notes.Log(LogEvent.Waiting, 2, Describe(id));
        _waiting[id.Value] = (known.Since, now, isDue);
    }

    /// <summary>Determines whether a member that is not in the configuration has been announcing itself for a while.</summary>
    public bool IsWaiting(ReplicaId id) =>
        _waiting.TryGetValue(id.Value, out var known)
        && known.IsReported
        && member.Now.Micros - known.Last < NoticeMicros
        && member.KnownConfiguration.Find(id) is null;

    /// <param name="advice">The advice about this member's server lines, which covers the servers that they list.</param>
    public IEnumerable<string> Warnings(string? advice)
    {
        if (advice is not null)
            yield return advice;
        foreach (var id in _waiting.Keys.Select(static id => new ReplicaId(id)).Where(IsWaiting))
            if (advice is null || !member.Options.Servers.Any(line => line.MemberId == id))
                yield return Describe(id);
    }

    private string Describe(ReplicaId id) =>
        $"member {id.Value} is waiting to join, but was never added: "
        + $"run `quorate members add {id.Value} {member.Mesh.AdvertisedBy(id) ?? "HOST:PORT"}`, or stop that member";
}
