using System.Text;
using Quorate.Protocols.Gossip;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Hosts the failure detector (src/Core/Quorate.Protocols/Gossip), which tracks which members and clients are alive. Its results are hints: no
/// vote, lease, session or lock may depend on them.
/// </summary>
/// <param name="checks">Whether invariants are checked after every step.</param>
internal sealed class FailureDetectorHost(Mesh mesh, ReplicaId self, bool checks = false)
{
    /// <summary>
    /// Links detect a dead process immediately, so probes only need to detect lost machines. One per second is enough, and lets an idle
    /// member sleep. A timeout has its own timer and does not wait for the next probe.
    /// </summary>
    internal static readonly SwimOptions Options = new()
    {
        ProbeMicros = 1_000_000,
        FailMicros = 300_000,
        SuspicionFactor = 1,
        MaxCountedGapMicros = 800_000,
        LoadMicros = 3_000_000,
    };

    private const long WakeSlackMicros = 25_000;
    private readonly SwimCore _core = new(Options);
    private readonly SwimOutbox _out = new();
    private readonly SortedDictionary<PeerId, (long Version, PeerRecord Line)> _entries = [];
    private Instant _now;
    private Incarnation _publishedIncarnation;
    private long _forgotten;
    private byte _load;

    public bool HasBegun { get; private set; }

    /// <summary>Gets the id of this table. Versions of different tables cannot be compared.</summary>
    public ulong Table { get; private set; }

    /// <summary>Gets the version of the table, which grows with each change.</summary>
    public long Version { get; private set; }

    public long SentBytes { get; private set; }

    /// <summary>Gets the next deadline, with some slack so that a turn for heartbeats usually serves it.</summary>
    public long NextWake => HasBegun && _core.NextWake is not Instant.Never and var wake ? wake + WakeSlackMicros : Instant.Never;

    /// <summary>Gets all recently seen members and clients, with their state.</summary>
    public IEnumerable<PeerRecord> Entries => _entries.Values.Select(static l => l.Line);

    /// <summary>Gets the detector's state, for tests.</summary>
    internal IReadOnlyList<SwimPeer> StateOfAll => _core.State.Peers;

    /// <summary>Starts the detector.</summary>
    /// <param name="life">A value that is unique to this start.</param>
    /// <param name="run">The number of starts of this directory.</param>
    public void Begin(Instant now, ulong life, ulong run, PeerProperties own, IEnumerable<ReplicaId> others)
    {
        _now = now;
        Table = life | 1;
        HasBegun = true;
        PeerId[] seeds = [.. others.Where(m => m != self).Select(IdOf)];
        _core.Start(now, new SwimStartOptions(IdOf(self), (uint)run, own, seeds, life), _out);
        ProcessOutbox();
    }

    public void Poll(Instant now)
    {
        _now = now;
        if (!HasBegun || _core.NextWake > now.Micros)
            return;
        _core.Wake(now, _out);
        ProcessOutbox();
    }

    /// <summary>Sets this member's load, rounded to 10 percent because every change is gossiped.</summary>
    public void SetLoad(int percent)
    {
        if (!HasBegun)
            return;
        byte load = (byte)((percent + 5) / 10 * 10);
        if (load == _load)
            return;
        _load = load;
        _core.Change(_now, _core.State.Own.Properties! with { Load = load }, _out);
        ProcessOutbox();
    }

    /// <summary>Announces a graceful departure, so that peers need not detect it.</summary>
    public void Leave(Instant now)
    {
        if (!HasBegun)
            return;
        _core.Leave(now, _out);
        _core.Wake(now, _out); // the process may end soon
        ProcessOutbox();
    }

    public void OnLinkUp(Instant now, ReplicaId peer)
    {
        if (!HasBegun)
            return;
        _core.OnLinkUp(now, IdOf(peer), _out);
        ProcessOutbox();
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        if (!HasBegun)
            return;
        _core.OnLinkDown(now, IdOf(peer), _out);
        ProcessOutbox();
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(Instant now, in Sender from, ReadOnlySpan<byte> body)
    {
        if (SwimCodec.Decode(body) is not { } message || message.From != IdOf(from.Id))
            return false;
        if (!HasBegun)
            return true;
        _core.Receive(now, message, _out);
        ProcessOutbox();
        return true;
    }

    /// <summary>Registers a local client, or updates its properties.</summary>
    public void Connect(ulong client, uint connection, PeerProperties properties)
    {
        if (!HasBegun || client <= byte.MaxValue)
            return; // no client may pass for a member
        _core.Connect(_now, new PeerId(client), connection, properties, _out);
        ProcessOutbox();
    }

    public void Disconnect(ulong client, uint connection, bool leaves)
    {
        if (!HasBegun)
            return;
        _core.Disconnect(_now, new PeerId(client), connection, leaves, _out);
        ProcessOutbox();
    }

    /// <summary>Gets the release that a member has announced, or an empty string.</summary>
    public string VersionOf(ReplicaId member) => _entries.TryGetValue(new PeerId(member.Value), out var known) ? known.Line.Version : "";

    /// <summary>Gets the member that a client is reported to be connected to, or none.</summary>
    public ReplicaId MemberOf(ulong client) =>
        _entries.TryGetValue(new PeerId(client), out var known) && known.Line.IsAlive ? new ReplicaId((byte)known.Line.ViaMember) : default;

    /// <summary>Gets a value indicating whether a member is reported alive but has no link to this one.</summary>
    public bool HasUnlinkedMembers
    {
        get
        {
            foreach (var (id, (_, line)) in _entries)
            {
                if (id.Value > byte.MaxValue)
                    break; // clients have larger numbers
                if (line.IsAlive && id.Value != self.Value && !mesh.IsUp(new ReplicaId((byte)id.Value)))
                    return true;
            }
            return false;
        }
    }

    /// <summary>Writes the response to <see cref="PeerOperation.Watch"/>. Returns false if the table has no newer version.</summary>
    public bool TryWrite(ulong table, long version, ByteWriter into)
    {
        if (table == Table && version >= Version)
            return false;
        bool whole =
            table != Table
            || version < _forgotten
            || (_entries.Count > Options.MaxPeers && _entries.Values.Count(e => e.Version > version) > Options.MaxPeers); // fits a frame
        into.UInt64(Table);
        into.Int64(Version);
        into.Bool(whole);
        int at = into.Length;
        int count = 0;
        into.Int32(0);
        foreach (var (changed, line) in _entries.Values)
        {
            if (whole ? !line.IsAlive : changed <= version)
                continue;
            line.Write(into);
            count++;
        }
        into.PatchInt32(at, count);
        return true;
    }

    /// <summary>Formats as many labels as fit into a gossip message.</summary>
    public static string Short(IReadOnlyList<Label> labels)
    {
        int count = labels.Count;
        while (Encoding.UTF8.GetByteCount(Labels.Text([.. labels.Take(count)])) > PeerProperties.MaxTextBytes)
            count--;
        return Labels.Text([.. labels.Take(count)]);
    }

    private static PeerId IdOf(ReplicaId member) => new(member.Value);

    /// <summary>Sends the core's messages and publishes its events.</summary>
    private void ProcessOutbox()
    {
        for (int i = 0; i < _out.Messages.Count; i++) // one that cannot be sent may lead to more
        {
            var message = _out.Messages[i];
            if (!TrySend(message))
                _core.Unsent(_now, message.To, _out);
        }
        if (checks)
            _core.CheckInvariants();
        if (_core.Incarnation != _publishedIncarnation)
            Publish(_core.State.Own);
        _publishedIncarnation = _core.Incarnation;
        foreach (var news in _out.Events)
            if (_core.State.Find(news.Id) is { } peer)
                Publish(peer);
        bool hasNews = _out.Events.Count > 0;
        _out.Clear();
        if (hasNews && _entries.Count > _core.State.Peers.Count + 64)
            Forget();
    }

    private bool TrySend(SwimMessage message)
    {
        if (message.To.Value is 0 or >= byte.MaxValue)
            return false;
        var to = new ReplicaId((byte)message.To.Value);
        if (mesh.Begin(to, FrameKind.Peers) is not { } frame)
            return false;
        int start = frame.Length;
        SwimCodec.Encode(message, frame);
        SentBytes += frame.Length - start + Frame.HeaderBytes + 1;
        mesh.End(to);
        return true;
    }

    private void Publish(SwimPeer peer)
    {
        if (peer.Properties is not { } properties)
            return; // it was never there
        _entries[peer.Id] = (
            ++Version,
            new PeerRecord(
                peer.Id.Value,
                (byte)peer.State,
                properties.Kind == PeerKind.Member,
                properties.Load,
                peer.Owner.Value,
                Sanitize(properties.Name),
                Sanitize(properties.Address),
                Sanitize(properties.Version),
                Sanitize(properties.Labels)
            )
        );
    }

    /// <summary>Removes the peers that the core has dropped. A watcher with an older version then receives the whole table.</summary>
    private void Forget()
    {
        PeerId[] gone = [.. _entries.Keys.Where(id => _core.State.Find(id) is null)];
        foreach (var id in gone)
        {
            _forgotten = Math.Max(_forgotten, _entries[id].Version);
            _entries.Remove(id);
        }
    }

    /// <summary>Removes control characters, because the text is shown on terminals.</summary>
    private static string Sanitize(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Where(static c => !char.IsControl(c))) : text;
}
