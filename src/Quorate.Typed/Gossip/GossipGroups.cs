using Quorate.Kernel.Typed;
using Quorate.Primitives.Convergent;
using Quorate.Runtime;
using Quorate.Runtime.Groups;
using Quorate.Transport;

namespace Quorate.Typed.Gossip;

/// <summary>
/// The groups of protocol `gossip` at one member. The catalogue says which there are, and by which epoch a name is another group than it
/// was.
/// </summary>
internal sealed class GossipGroups(Member member, ICatalogue catalogue) : IGossipGroups
{
    private readonly SortedDictionary<string, Group> _groups = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<byte> _peers = [];
    private Group[] _all = []; // the same, to be walked over in each turn
    private long _version;

    private sealed record Group(string Name, uint Epoch, ConvergentCore Core);

    public Instant Now { get; private set; }

    public long NextWake
    {
        get
        {
            long wake = Instant.Never;
            foreach (var group in _all) wake = Math.Min(wake, group.Core.NextWake);
            return wake;
        }
    }

    /// <summary>Another number whenever an entry that somebody may watch has changed, or a group.</summary>
    public long Changes
    {
        get
        {
            long changes = _version;
            foreach (var group in _all) changes = unchecked(changes + group.Core.State.Changed.End);
            return changes;
        }
    }

    /// <summary>Null: there is no such group, as far as this member knows.</summary>
    public ConvergentCore? Find(string group) => _groups.TryGetValue(group, out var found) ? found.Core : null;

    public long MemoryBytes => _all.Sum(static g => g.Core.State.Bytes + 128L * g.Core.State.Count);

    public bool IsCaughtUp(string group) => Find(group) is { } core && _peers.TrueForAll(core.Matched.Contains);

    public bool HoldsUnsharedData(string group) => Find(group) is { State.Count: > 0 } core && !_peers.Exists(core.Matched.Contains);

    public string? WhyClosed(string group) => null;

    /// <summary>Returns why this member does not answer the group's clients now, or null if it does.</summary>
    public string? WhyUnavailable(string group) => WhyClosed(group);

    /// <summary>Executes a client's request and appends the answer. Returns false if the request is malformed.</summary>
    public bool Execute(string group, scoped in GossipRequest request, ref ByteReader r, ByteWriter answer) =>
        GossipRequests.Execute(Find(group)!, request with { Stamp = Now.WallMillis << 16 }, ref r, answer);

    public void Pump(Instant now)
    {
        Now = now;
        if (_version != catalogue.Version) Review();
        if (_all.Length == 0) return;
        _peers.Clear();
        foreach (var m in member.Sessions.Configuration.Members)
            if (m.Id != member.Options.Self && member.Mesh.IsUp(m.Id)) _peers.Add(m.Id.Value);
        foreach (var (name, epoch, core) in _all)
        {
            core.Pump(now, _peers);
            foreach (var (to, bytes) in core.Outbox)
                foreach (byte peer in _peers)
                    if (to == 0 || to == peer) Send(new ReplicaId(peer), name, epoch, bytes);
            core.Outbox.Clear();
        }
    }

    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        string name = r.Text();
        uint epoch = r.UInt32();
        if (r.Failed) return false;
        // One that this member does not know yet, or any more: what is missing is found when it does.
        return !_groups.TryGetValue(name, out var group) || group.Epoch != epoch || group.Core.Receive(from.Value, r.Bytes(r.Remaining));
    }

    /// <summary>Whoever has too much unsent hears it at a comparison.</summary>
    private void Send(ReplicaId to, string group, uint epoch, byte[] bytes)
    {
        if (member.Mesh.IsBusy(to) || member.Mesh.Begin(to, FrameKind.Convergent) is not { } w) return;
        w.Text(group);
        w.UInt32(epoch);
        w.Bytes(bytes);
        member.Mesh.End(to);
    }

    private void Review()
    {
        _version = catalogue.Version;
        var present = catalogue.Groups.Where(static g => g.Protocol == GroupRow.Gossip).ToArray();
        foreach (string gone in _groups.Where(own => !Array.Exists(present, g => (g.Name, g.Epoch) == (own.Key, own.Value.Epoch)))
            .Select(static g => g.Key).ToArray()) _groups.Remove(gone);
        Span<byte> seed = stackalloc byte[16];
        foreach (var group in present)
        {
            if (_groups.ContainsKey(group.Name)) continue;
            member.Seed.Fill(seed);
            long replica = Dot.ReplicaOf(member.Options.Self, BitConverter.ToUInt64(seed[8..]));
            _groups.Add(group.Name, new Group(group.Name, group.Epoch, new ConvergentCore(replica, BitConverter.ToUInt64(seed))));
        }
        _all = [.. _groups.Values];
    }
}
