using System.Text;
using Quorate.Protocols.Gossip;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Who is there, members and clients: hosts the failure detector (src/Quorate.Protocols/Gossip) at a member that serves clients. What it
/// says is a hint for people and programs. No vote, lease, session or lock may ask it.
/// </summary>
/// <param name="mesh">The links to the other members.</param>
/// <param name="self">This one.</param>
/// <param name="checks">Every promise is checked after every step.</param>
internal sealed class PeerWatch(Mesh mesh, ReplicaId self, bool checks = false)
{
    /// <summary>
    /// Links tell at once when a process dies, so probes are for machines that vanish, and one a second is enough: an idle member has to
    /// rest. A time-out counts by itself, not by the next probe.
    /// </summary>
    internal static readonly SwimOptions Options = new()
    {
        ProbeMicros = 1_000_000, FailMicros = 300_000, SuspicionFactor = 1, MaxJudgedGapMicros = 800_000, LoadMicros = 3_000_000,
    };

    private const long PatienceMicros = 25_000;
    private readonly SwimCore _core = new(Options);
    private readonly SwimOutbox _out = new();
    private readonly SortedDictionary<PeerId, (long Version, PeerLine Line)> _lines = [];
    private Instant _now;
    private Incarnation _told;
    private long _forgotten;
    private byte _load;

    /// <summary>It takes part.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Names this table: versions of another one mean nothing here.</summary>
    public ulong Table { get; private set; }

    /// <summary>Grows with each change.</summary>
    public long Version { get; private set; }

    public long SentBytes { get; private set; }

    /// <summary>A turn that comes anyway will do: an idle member wakes for heartbeats, and not for this.</summary>
    public long NextWake => HasBegun && _core.NextWake is not Instant.Never and var wake ? wake + PatienceMicros : Instant.Never;

    /// <summary>Everybody who was there lately, and whether he still is.</summary>
    public IEnumerable<PeerLine> Lines => _lines.Values.Select(static l => l.Line);

    /// <summary>What the detector holds, for whoever checks it.</summary>
    internal IReadOnlyList<SwimPeer> StateOfAll => _core.State.Peers;

    /// <param name="now">When.</param>
    /// <param name="life">Differs from that of any other start.</param>
    /// <param name="run">How often this directory was started.</param>
    /// <param name="own">What this member says of itself.</param>
    /// <param name="others">The members.</param>
    public void Begin(Instant now, ulong life, ulong run, PeerProperties own, IEnumerable<ReplicaId> others)
    {
        (_now, Table, HasBegun) = (now, life | 1, true);
        PeerId[] seeds = [.. others.Where(m => m != self).Select(IdOf)];
        _core.Start(now, new SwimBirth(IdOf(self), (uint)run, own, seeds, life), _out);
        Settle();
    }

    public void Pump(Instant now)
    {
        _now = now;
        if (!HasBegun || _core.NextWake > now.Micros) return;
        _core.Wake(now, _out);
        Settle();
    }

    /// <summary>How much this member has to do. In steps of ten, since everybody hears of each change.</summary>
    public void Carry(int percent)
    {
        if (!HasBegun) return;
        byte load = (byte)((percent + 5) / 10 * 10);
        if (load == _load) return;
        _load = load;
        _core.Change(_now, _core.State.Own.Properties! with { Load = load }, _out);
        Settle();
    }

    /// <summary>It goes in order, and the others need not find out.</summary>
    public void Leave(Instant now)
    {
        if (!HasBegun) return;
        _core.Leave(now, _out);
        _core.Wake(now, _out); // the process may end soon
        Settle();
    }

    public void OnLinkUp(Instant now, ReplicaId peer)
    {
        if (!HasBegun) return;
        _core.Meet(now, IdOf(peer), _out);
        Settle();
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        if (!HasBegun) return;
        _core.Doubt(now, IdOf(peer), _out);
        Settle();
    }

    /// <summary>False when it cannot be read.</summary>
    public bool OnFrame(Instant now, in Sender from, ReadOnlySpan<byte> body)
    {
        if (SwimCodec.Decode(body) is not { } message || message.From != IdOf(from.Id)) return false;
        if (!HasBegun) return true;
        _core.Receive(now, message, _out);
        Settle();
        return true;
    }

    /// <summary>A client is connected here, or says something new of itself.</summary>
    public void Connect(ulong client, uint connection, PeerProperties properties)
    {
        if (!HasBegun || client <= byte.MaxValue) return; // no client may pass for a member
        _core.Connect(_now, new PeerId(client), connection, properties, _out);
        Settle();
    }

    public void Disconnect(ulong client, uint connection, bool leaves)
    {
        if (!HasBegun) return;
        _core.Disconnect(_now, new PeerId(client), connection, leaves, _out);
        Settle();
    }

    /// <summary>The member that a client is said to be connected to; none: nobody knows it.</summary>
    public ReplicaId PlaceOf(ulong client) =>
        _lines.TryGetValue(new PeerId(client), out var known) && known.Line.IsThere ? new ReplicaId((byte)known.Line.Speaker) : default;

    /// <summary>Some member is said to be there, and this one has no link to it.</summary>
    public bool HasFar
    {
        get
        {
            foreach (var (id, (_, line)) in _lines)
            {
                if (id.Value > byte.MaxValue) break; // clients have larger numbers
                if (line.IsThere && id.Value != self.Value && !mesh.IsUp(new ReplicaId((byte)id.Value))) return true;
            }
            return false;
        }
    }

    /// <summary>The answer to <see cref="PeerOperation.Watch"/>; false when there is nothing newer.</summary>
    public bool TryWrite(ulong table, long version, ByteWriter into)
    {
        if (table == Table && version >= Version) return false;
        bool whole = table != Table || version < _forgotten;
        into.UInt64(Table);
        into.Int64(Version);
        into.Bool(whole);
        int at = into.Length, count = 0;
        into.Int32(0);
        foreach (var (changed, line) in _lines.Values)
        {
            if (whole ? !line.IsThere : changed <= version) continue;
            line.Write(into);
            count++;
        }
        into.PatchInt32(at, count);
        return true;
    }

    /// <summary>As many labels as a rumour has room for.</summary>
    public static string Short(IReadOnlyList<Label> labels)
    {
        int count = labels.Count;
        while (Encoding.UTF8.GetByteCount(Labels.Text([.. labels.Take(count)])) > PeerProperties.MaxTextBytes) count--;
        return Labels.Text([.. labels.Take(count)]);
    }

    private static PeerId IdOf(ReplicaId member) => new(member.Value);

    /// <summary>Sends what the core wants sent, and notes what it says.</summary>
    private void Settle()
    {
        for (int i = 0; i < _out.Messages.Count; i++) // one that cannot be sent may lead to more
        {
            var message = _out.Messages[i];
            if (!TrySend(message)) _core.Unsent(_now, message.To, _out);
        }
        if (checks) _core.CheckInvariants();
        if (_core.Incarnation != _told) Note(_core.State.Own);
        _told = _core.Incarnation;
        foreach (var news in _out.Events)
            if (_core.State.Find(news.Id) is { } peer) Note(peer);
        bool hasNews = _out.Events.Count > 0;
        _out.Clear();
        if (hasNews && _lines.Count > _core.State.Peers.Count + 64) Forget();
    }

    private bool TrySend(SwimMessage message)
    {
        if (message.To.Value is 0 or >= byte.MaxValue) return false;
        var to = new ReplicaId((byte)message.To.Value);
        if (mesh.Begin(to, FrameKind.Peers) is not { } frame) return false;
        int start = frame.Length;
        SwimCodec.Encode(message, frame);
        SentBytes += frame.Length - start + Frame.HeaderBytes + 1;
        mesh.End(to);
        return true;
    }

    private void Note(SwimPeer peer)
    {
        if (peer.Properties is not { } said) return; // it was never there
        _lines[peer.Id] = (++Version, new PeerLine(peer.Id.Value, (byte)peer.State, said.Kind == PeerKind.Member, said.Load,
            peer.Speaker.Value, Shown(said.Name), Shown(said.Address), Shown(said.Version), Shown(said.Labels)));
    }

    /// <summary>The core has forgotten them: whoever looked last before that looks at everybody anew.</summary>
    private void Forget()
    {
        PeerId[] gone = [.. _lines.Keys.Where(id => _core.State.Find(id) is null)];
        foreach (var id in gone)
        {
            _forgotten = Math.Max(_forgotten, _lines[id].Version);
            _lines.Remove(id);
        }
    }

    /// <summary>It is shown on terminals: nobody may move their cursor.</summary>
    private static string Shown(string text) =>
        text.AsSpan().IndexOfAnyInRange('\0', '\x1f') < 0 && !text.Any(char.IsControl) ? text
            : string.Concat(text.Where(static c => !char.IsControl(c)));
}
