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

    public IEnumerable<string> Warnings() =>
        from entry in _waiting
        let id = new ReplicaId(entry.Key)
        where entry.Value.IsReported && member.Now.Micros - entry.Value.Last < NoticeMicros && member.KnownConfiguration.Find(id) is null
        select Describe(id);

    private string Describe(ReplicaId id) =>
        $"member {id.Value} is waiting to join, but was never added: "
        + $"run `quorate members add {id.Value} {member.Mesh.AdvertisedBy(id) ?? "HOST:PORT"}`, or stop that member";
}
