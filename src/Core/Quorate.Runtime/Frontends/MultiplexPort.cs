using Quorate.Wire;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// Accepts and schedules the connections that carry several sessions (partitions.md §3.1). It must be the last frontend of the
/// <see cref="ClientPort"/>, so that it sends what the others have written in a turn.
/// </summary>
internal sealed class MultiplexPort : IFrontend
{
    /// <summary>The interval at which every connection is checked for its deadline and its buffers.</summary>
    internal const long CheckMicros = 1_000_000;

    /// <summary>The longest wait before a full socket is tried again.</summary>
    private const long RetryMicros = 10_000;

    private readonly Member _member;
    private readonly IFrontend _root;
    private readonly PartitionPort _partitions;
    private readonly LinkedList<MultiplexedConnection> _all = new();
    private readonly List<MultiplexedConnection> _active = [];
    private long _nextCheck;
    private long _nextSend = Instant.Never;

    /// <param name="member">The member whose partitions the channels lead to.</param>
    /// <param name="root">The frontend for the typed clients of the root.</param>
    /// <param name="shares">The resources of the member's clients, through which they find this port.</param>
    public MultiplexPort(Member member, IFrontend root, ClientResources shares)
    {
        _member = member;
        _root = root;
        _partitions = new PartitionPort(member);
        Shares = shares;
        shares.Multiplexing = this;
    }

    public int WindowBytes { get; init; } = Limits.ChannelWindowBytes;
    public int MaxChannels { get; init; } = Limits.MaxChannels;
    public int ConnectionCount => _all.Count;
    public MemberIdentity Identity => new(_member.ClusterId, _member.Options.Self.Value);
    public long NextWake => _all.Count == 0 ? Instant.Never : Math.Min(_nextSend, _nextCheck);

    internal ClientResources Shares { get; }
    internal SpareBuffers Spare { get; } = new();
    internal ResponseBatch.Load Load { get; } = new();

    public IConnectionOwner? Accept(Connection connection)
    {
        var client = new MultiplexedConnection(this, connection);
        if (!Shares.Admit(client))
            return null;
        client.Node = _all.AddLast(client);
        client.Greet();
        return client;
    }

    public void BeginReading()
    {
        for (int i = 0; i < _active.Count; i++)
            _active[i].DeliverDue();
    }

    public void Poll(Instant now)
    {
        if (now.Micros >= _nextCheck)
            CheckAll(now.Micros);
        long next = Instant.Never;
        int kept = 0;
        for (int i = 0; i < _active.Count; i++)
        {
            var client = _active[i];
            client.Responses.Poll(now);
            bool hasSent = client.SendOutput();
            client.IsActive = client.HasWork;
            if (!client.IsActive)
                continue;
            _active[kept++] = client;
            next = Math.Min(next, hasSent || client.HasDue ? 0 : Math.Min(client.Responses.Deadline, now.Micros + RetryMicros));
        }
        _active.RemoveRange(kept, _active.Count - kept);
        _nextSend = next;
    }

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { } // only the ZooKeeper tree has watch events

    public void DisconnectAll(string reason) { } // each partition closes its own channels, and the others continue

    public void WindowOpened() { } // each channel waits for the window of its partition

    /// <summary>Finds the frontend for the first bytes of a channel, or returns null if channels cannot carry that protocol.</summary>
    internal IFrontend? Route(ReadOnlySpan<byte> first) =>
        first.StartsWith(TypedFrames.Magic) ? _root
        : first.StartsWith(TypedFrames.PartitionMagic) && first.Length == ClientPort.PrefixBytes + _partitions.HeadBytes ? _partitions
        : null;

    internal void Activate(MultiplexedConnection client)
    {
        _nextSend = 0;
        if (client.IsActive)
            return;
        client.IsActive = true;
        _active.Add(client);
    }

    internal void Remove(MultiplexedConnection client)
    {
        _all.Remove(client.Node!);
        Shares.Forget(client);
    }

    private void CheckAll(long now)
    {
        _nextCheck = now + CheckMicros;
        for (var node = _all.First; node is not null; )
        {
            var next = node.Next;
            node.Value.Check();
            node = next;
        }
    }
}
