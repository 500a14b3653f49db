using Quorate.Runtime.Fencing;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Finds the key family of a map in all replicas of its group, and answers such queries for other members (keys.md §8).
/// <code>
/// Query: Byte 1; UInt64 run of the requester; Int64 id; Int64 family; Int32 a partition of the group; Byte kind; Sized name of the map
/// Answer: Byte 2; UInt64 run of the requester; Int64 id; Int64 the recorded family, or 0
/// </code>
/// </summary>
internal sealed class FamilyLookups(LookupFrames frames, SessionHost root, RulesMonitor rules, GroupHost groups)
{
    private const int MaxPending = 16 * 1024;
    private const long TimeoutMicros = 500_000;

    /// <summary>How long lookups do not wait for a member that has let one time out, unless it answers again.</summary>
    private const long SilentMicros = 10_000_000;

    private readonly PartitionReads _reads = new();
    private readonly Dictionary<long, FamilyLookup> _pending = [];
    private readonly Queue<FamilyLookup> _byAge = new();
    private readonly long[] _silentUntil = new long[256];
    private long _lastId;

    public long NextWake => _byAge.TryPeek(out var oldest) ? oldest.StartMicros + TimeoutMicros : Instant.Never;

    /// <summary>Starts a lookup for the partition that has these sessions. It is settled at once if a local replica agrees.</summary>
    public FamilyLookup Begin(ISessions sessions, PrimitiveKind kind, ReadOnlySpan<byte> name, KeyFamily family)
    {
        int partition = groups.All.FirstOrDefault(p => p.Sessions == sessions)?.Number ?? 0;
        var question = new FamilyQuestion(partition, kind, name.ToArray(), family);
        var lookup = new FamilyLookup(++_lastId, question, root.Now.Micros);
        var dissenter = FindDissenter(question, out bool agrees);
        if (agrees || _pending.Count >= MaxPending)
        {
            lookup.Settle();
            return lookup;
        }
        _pending.Add(lookup.Id, lookup);
        _byAge.Enqueue(lookup);
        var self = root.Self;
        lookup.Awaited.Add(self);
        foreach (var peer in PartitionsBeside(partition).SelectMany(static p => p.Present.Members).Select(static m => m.Id).Distinct())
            if (peer != self && TryAsk(peer, lookup) && root.Now.Micros >= _silentUntil[peer.Value])
                lookup.Awaited.Add(peer);
        Confirm(question, dissenter, recorded => lookup.OnAnswer(self, recorded));
        return lookup;
    }

    public void Poll(Instant now)
    {
        _reads.Expire(now);
        while (_byAge.TryPeek(out var oldest) && (oldest.IsSettled || now.Micros >= NextWake))
        {
            _pending.Remove(_byAge.Dequeue().Id);
            foreach (var silent in oldest.Awaited)
                _silentUntil[silent.Value] = now.Micros + SilentMicros;
            oldest.Settle();
        }
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        var header = LookupHeader.Read(ref r);
        var family = KeyFamily.From(r.Int64());
        if (r.Ok && header.Type == LookupFrameType.Answer)
        {
            _silentUntil[from.Value] = 0;
            if (frames.IsForThisRun(header) && _pending.TryGetValue(header.Id, out var lookup))
                lookup.OnAnswer(from, family);
            return true;
        }
        var question = new FamilyQuestion(r.Int32(), (PrimitiveKind)r.Byte(), r.Sized().ToArray(), family);
        if (r.Failed || header.Type != LookupFrameType.Query)
            return false;
        var dissenter = FindDissenter(question, out bool agrees);
        if (agrees)
            SendAnswer(from, header, family);
        else
            Confirm(question, dissenter, recorded => SendAnswer(from, header, recorded));
        return true;
    }

    private static KeyFamily RecordIn(SessionHost replica, FamilyQuestion question) =>
        ((IMapMachine)replica.Machine).FamilyOf(question.Kind, question.Name);

    /// <summary>Gets all partitions of a partition's group. Unlike a group's name, the number is never reused.</summary>
    private IEnumerable<GroupPartition> PartitionsBeside(int partition) =>
        groups.Catalog.Groups.FirstOrDefault(group => group.Partitions.Any(p => p.Number == partition))?.Partitions ?? [];

    /// <summary>Finds a serving local replica in which the map has another family, unless it has the one in question in any.</summary>
    private Partition? FindDissenter(FamilyQuestion question, out bool agrees)
    {
        Partition? dissenter = null;
        agrees = false;
        foreach (var partition in PartitionsBeside(question.Partition))
        {
            if (groups.Find(partition.Number) is not { Failure: null, Sessions.Serving: true } replica)
                continue;
            var recorded = RecordIn(replica.Sessions, question);
            agrees = recorded == question.Family;
            if (agrees)
                return null;
            dissenter ??= recorded.IsKnown ? replica : null;
        }
        return dissenter;
    }

    /// <summary>Reads the record again after a read index, because the replica may not have applied a deletion of the map yet.</summary>
    private void Confirm(FamilyQuestion question, Partition? dissenter, Action<KeyFamily> answer)
    {
        if (!_reads.TryBegin(root.Now, dissenter, current => answer(RecordIn(current, question))))
            answer(default);
    }

    private bool TryAsk(ReplicaId peer, FamilyLookup lookup)
    {
        var question = lookup.Question;
        if (!rules.HasAnnounced(peer, Since.FamilyLookups) || frames.BeginQuery(peer, lookup.Id) is not { } w)
            return false;
        w.Int64(question.Family.Code);
        w.Int32(question.Partition);
        w.Byte((byte)question.Kind);
        w.Sized(question.Name);
        frames.End(peer);
        return true;
    }

    private void SendAnswer(ReplicaId to, LookupHeader query, KeyFamily recorded)
    {
        if (frames.BeginAnswer(to, query) is not { } w)
            return;
        w.Int64(recorded.Code);
        frames.End(to);
    }
}
