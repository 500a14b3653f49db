using Quorate.Primitives.Convergent;
using Quorate.Runtime;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Typed.Gossip;

/// <summary>
/// Holds the replicas of the gossip groups at one member. The host lists the groups; the same name with another epoch is a different group.
/// Every call into a replica passes through this class, so that a failure closes only that group.
/// </summary>
internal sealed class GossipGroups(IGossipHost host, GossipLimits limits) : IGossipGroups
{
    private readonly SortedDictionary<string, GossipGroup> _groups = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<GossipGroup> _restored = []; // until the host lists them
    private readonly List<GossipPeer> _linked = [];
    private GossipPeer[] _peers = [];
    private GossipSendQueue[] _queues = [];
    private GossipGroup[] _all = []; // the same groups, to be walked in each turn without allocating
    private bool _isRetiring;
    private bool _isStopped;

    public GossipGroups(Member member, ICatalog catalog)
        : this(new MemberGossipHost(member, catalog), GossipLimits.Default) => Meter = member.Meter;

    /// <summary>Gets the meter on which the replicas count their work.</summary>
    public TurnMeter Meter { get; } = new();

    private GossipInbox Inbox => field ??= new(Meter, limits, Receive);

    public Instant Now { get; private set; }

    /// <summary>Gets the size of the messages that this member has received since it started.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>Gets the size of the messages that wait for a busy link.</summary>
    public long QueuedBytes => _queues.Sum(static queue => queue.Bytes);

    public long NextWake
    {
        get
        {
            long wake = Inbox.IsEmpty ? Instant.Never : 0;
            foreach (var group in _all)
                wake = Math.Min(wake, group.Core?.NextWake ?? Instant.Never);
            foreach (var queue in _queues)
                wake = Math.Min(wake, queue.NextWake);
            return wake;
        }
    }

    /// <summary>Gets how often the list of groups has changed.</summary>
    public long GroupChanges { get; private set; }

    public MemoryUse Memory
    {
        get
        {
            long bytes = Inbox.Bytes;
            long unused = 0;
            foreach (var group in _all)
                if (group.Core is { } core)
                {
                    bytes = bytes + core.MemoryBytes;
                    unused = unused + core.State.UnusedBytes;
                }
            foreach (var queue in _queues)
                bytes += queue.Bytes;
            return new MemoryUse(bytes, bytes + unused, 0);
        }
    }

    public bool Compact()
    {
        foreach (var group in _all)
        {
            try
            {
                if (group.Core?.State.Compact() == true)
                    return true;
            }
            catch (Exception failure) when (GossipGroup.Contains(failure))
            {
                group.Close(failure);
            }
        }
        return false;
    }

    public bool IsHandedOver => Array.TrueForAll(_all, static g => g.Core is not { IsHandedOver: false });

    /// <summary>Returns the group's replica, or null if this member knows no such group or has closed it.</summary>
    public ConvergentCore? Find(string group) => _groups.GetValueOrDefault(group)?.Core;

    /// <summary>Returns the group's replica, unless the name now belongs to a group with another epoch.</summary>
    public ConvergentCore? Find(string group, uint epoch) => _groups.GetValueOrDefault(group)?.Epoch == epoch ? Find(group) : null;

    public bool IsCaughtUp(string group) => _groups.GetValueOrDefault(group) is { Core: null or { IsCaughtUp: true } };

    public bool HoldsUnsharedData(string group) => Find(group) is { HoldsUnsharedData: true };

    public string? CloseReasonOf(string group) => _groups.GetValueOrDefault(group)?.Failure;

    /// <summary>Returns why this member does not answer the group's clients now, or null if it does.</summary>
    public string? UnavailableReasonOf(string group) =>
        _isRetiring ? "this member is stopping: use another member"
        : host.IsRemoved ? "this member was removed from the cluster: use another member"
        : CloseReasonOf(group) is null ? null
        : $"the gossip group \"{group}\" is closed at this member after an internal failure: use another member, and see this one's log";

    /// <summary>Executes a request on an available group, and appends the answer. Returns false if the request is malformed.</summary>
    public bool Execute(string name, scoped in GossipRequest request, ref ByteReader r, ByteWriter answer)
    {
        var group = _groups[name];
        int start = answer.Length;
        try
        {
            return GossipRequests.Execute(group.Core!, request with { Stamp = Now.WallMillis << 16 }, ref r, answer);
        }
        catch (Exception failure) when (GossipGroup.Contains(failure))
        {
            group.Close(failure); // a change that it made is discarded with the replica, so the client may repeat it elsewhere
            answer.Length = start;
            answer.Byte((byte)AnswerCode.Busy);
            answer.Text(UnavailableReasonOf(name)!);
            return true;
        }
    }

    /// <summary>Runs other work on an open group's replica. Returns false if the work failed, which closes the group.</summary>
    public bool TryRun(ConvergentCore core, Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (Exception failure) when (GossipGroup.Contains(failure))
        {
            Array.Find(_all, group => group.Core == core)!.Close(failure);
            return false;
        }
    }

    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        ReceivedBytes += body.Length;
        return TryRead(body, out _, out _, out var message) && Inbox.Add(from.Value, body, message is [(byte)GossipMessage.Changes, ..]);
    }

    private static bool TryRead(ReadOnlySpan<byte> frame, out string name, out uint epoch, out ReadOnlySpan<byte> message)
    {
        var r = new ByteReader(frame);
        (name, epoch) = (r.Text(), r.UInt32());
        message = r.Bytes(r.Remaining);
        return r.Ok && name.Length <= GroupRow.MaxNameBytes;
    }

    private bool Receive(byte from, ReadOnlySpan<byte> frame)
    {
        if (!TryRead(frame, out string name, out uint epoch, out var message))
            return false;
        if (_groups.GetValueOrDefault(name) is not { Core: { } core } group || group.Epoch != epoch)
        {
            if (PullAnswers.Absent(message) is { } absent)
                Enqueue(from, name, epoch, absent);
            return true;
        }
        try
        {
            return core.Receive(from, message);
        }
        catch (Exception failure) when (GossipGroup.Contains(failure))
        {
            group.Close(failure);
            return true;
        }
    }

    public void Poll(Instant now)
    {
        Now = now;
        if (host.TakeChangedGroups() is { } groups)
            Review(groups);
        ReviewPeers();
        Inbox.Poll();
        foreach (var group in _all)
            Poll(group, now);
        foreach (var queue in _queues)
            queue.Flush(now.Micros);
    }

    public void Retire()
    {
        _isRetiring = true;
#if MUTANTS
        if (Mutants.On(Mutant.GossipStopsWithoutHandOver))
            return;
#endif
        foreach (var group in _all)
            group.Core?.Retire();
    }

    public void Resume() => _isRetiring = false;

    public void Stop()
    {
        if (_isStopped)
            return;
        _isStopped = true;
        foreach (var group in _all)
            if (group.Core is { MayLoseData: true })
                host.EventLog.Log(
                    LogEvent.Stopping,
                    Severity.Warning,
                    $"gossip group {group.Name}: no other member confirmed this member's data in time, "
                        + "so some of it may be lost. Stop a member only when its status says that it is safe to stop"
                );
    }

    private void Poll(GossipGroup group, Instant now)
    {
        if (group.Core is not { } core)
            return;
        try
        {
            core.Poll(now);
            foreach (var (to, message) in core.Outbox)
                Enqueue(to, group.Name, group.Epoch, message);
            core.Outbox.Clear();
        }
        catch (Exception failure) when (GossipGroup.Contains(failure))
        {
            group.Close(failure);
        }
    }

    private void Enqueue(byte to, string group, uint epoch, byte[] message)
    {
        foreach (var queue in _queues)
            if (to == 0 || to == queue.Peer)
                queue.Add(group, epoch, message);
    }

    private void ReviewPeers()
    {
        _linked.Clear();
        host.ListPeers(_linked);
        if (System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_linked).SequenceEqual(_peers))
            return;
        _peers = [.. _linked];
        _queues = [.. _peers.Select(QueueOf)];
        foreach (var group in _all)
            group.Core?.SetPeers(_peers);
    }

    private GossipSendQueue QueueOf(GossipPeer peer) =>
        Array.Find(_queues, queue => queue.Peer == peer.Id) ?? new GossipSendQueue(host, peer.Id, limits);

    private void Review(IReadOnlyList<(string Name, uint Epoch)> present)
    {
        GroupChanges++;
        var listed = present.ToHashSet();
        foreach (var group in _all)
            if (!listed.Contains((group.Name, group.Epoch)))
                _groups.Remove(group.Name);
        foreach (var (name, epoch) in present)
            if (!_groups.ContainsKey(name))
                _groups.Add(name, Open(name, epoch));
        _all = [.. _groups.Values];
    }

    /// <summary>Creates a group's replica before the first turn, and returns its state for the caller to fill from a backup.</summary>
    public ConvergentState Restore(string name, uint epoch)
    {
        var core = NewReplica();
        _restored.Add(new GossipGroup(name, epoch, core, host.EventLog));
        return core.State;
    }

    private GossipGroup Open(string name, uint epoch)
    {
        if (_restored.Find(g => g.Name == name && g.Epoch == epoch) is not { } restored)
            return new GossipGroup(name, epoch, NewReplica(), host.EventLog);
        _restored.Remove(restored);
        restored.Core!.SetPeers(_peers);
        return restored;
    }

    private ConvergentCore NewReplica()
    {
        Span<byte> seed = stackalloc byte[16];
        host.Seed.Fill(seed);
        ulong life = BitConverter.ToUInt64(seed[8..]);
        Mutants.Swap(Mutant.DotsOfOldRun, ref life, 1ul);
        var core = new ConvergentCore(Dot.ReplicaOf(host.Self, life), BitConverter.ToUInt64(seed))
        {
            Limits = limits,
            State = { Meter = Meter },
        };
        core.SetPeers(_peers);
        return core;
    }
}
