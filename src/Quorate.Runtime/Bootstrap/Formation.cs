using Quorate.Transport;

namespace Quorate.Runtime.Bootstrap;

/// <summary>What formation keeps in the identity file: the list with everybody's directory and how they are counted, and the protocol that it was formed with. An offer until it is formed.</summary>
/// <param name="Number">Of the offer.</param>
/// <param name="Configuration">Who, and how they are counted.</param>
/// <param name="Protocol">How they agree.</param>
/// <param name="Rules">What else they were formed with (<see cref="Signatures.GroupRules"/>), a line each; mostly nothing.</param>
internal sealed record FormedList(long Number, ClusterConfiguration Configuration, string Protocol = FormedList.Raft, string Rules = "")
{
    public ConfiguredMember[] Members => Configuration.Members;

    /// <summary>Its lists name no protocol: they are those of format 1, from before there was another one.</summary>
    public const string Raft = "raft";

    private const byte Unnamed = 1, Named = 2, Ruled = 3;

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.Byte(Rules.Length > 0 ? Ruled : Protocol == Raft ? Unnamed : Named);
        w.Int64(Number);
        w.Sized(Configuration.Encode());
        if (Protocol != Raft || Rules.Length > 0) w.Text(Protocol);
        if (Rules.Length > 0) w.Text(Rules);
        return w.Written.ToArray();
    }

    /// <summary>Null when the bytes are no list.</summary>
    public static FormedList? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        byte format = r.Byte();
        if (format is not (Unnamed or Named or Ruled)) return null;
        long number = r.Int64();
        var configuration = ClusterConfiguration.Decode(r.Sized());
        string protocol = format == Unnamed ? Raft : r.Text(), rules = format == Ruled ? r.Text() : "";
        return r.Ok && configuration is not null ? new FormedList(number, configuration, protocol, rules) : null;
    }

    /// <summary>The cluster's id: the hash of the list with its directories, so that a cluster formed a second time is another one (storage.md §6.2). Never 0.</summary>
    public ulong ClusterId
    {
        get
        {
            var print = new Fingerprint();
            print.Add(Encode());
            return print.Value | 1;
        }
    }

    /// <summary>Why a directory that holds this list cannot be served by another protocol; null when it is its own.</summary>
    public string? Refusal(string protocol) => Protocol == protocol ? null : "this data directory belongs to a cluster that was formed "
        + $"with the protocol {Protocol}, so it cannot be served with {protocol}. Start the member with --protocol {Protocol}, or use a "
        + "different --data directory";

    public bool Names(ReplicaId id, ulong directory) => Members.Any(m => m.Id == id && m.Directory == directory);
}

/// <summary>Where formation keeps what it promised: synced before it returns (at level memory: held).</summary>
internal interface IFormationStore
{
    /// <summary>False when the disk said no: the member stops with this turn, and nothing may follow from what was to be saved (storage.md §2.5, §6.1).</summary>
    bool Save(ulong clusterId, ReadOnlySpan<byte> list, bool formed);
}

/// <summary>
/// First formation (storage.md §6.2): members compare hash(name, list); the lowest id proposes the list with all directories; every listed member syncs it; formed, for ever, is who knows that all did.
/// A synced list is an offer: a later one of the lowest id replaces it, and nobody votes on it. A formed member answers an unformed one with its own list, which that one adopts.
/// </summary>
internal sealed class Formation
{
    private readonly ReplicaId _self;
    private readonly ulong _directory;
    private readonly (ReplicaId Id, string Address)[] _listed;
    private readonly ulong _listHash;
    private readonly bool _withQuorum;
    private readonly string _protocol;
    private readonly QuorumChoice _quorums;
    private readonly Mesh _mesh;
    private readonly IFormationStore _store;
    private readonly INotes _notes;
    private readonly Heard[] _heard = new Heard[256];
    private FormedList? _offer;
    private long _next;
    private readonly string[] _settings;
    private string _missing = "";
    private bool _differenceNoted;
    private int _pumps;

    private struct Heard
    {
        public bool Up, SameList, Accepted;
        public ulong Directory;
    }

    public Formation(ReplicaId self, ulong directory, string name, IReadOnlyList<(ReplicaId Id, string Address)> listed, bool withQuorum, Mesh mesh, IFormationStore store, INotes notes, string protocol = FormedList.Raft, QuorumChoice? quorums = null)
    {
        _quorums = quorums ?? QuorumChoice.Majority;
        _protocol = protocol;
        _self = self;
        _directory = directory;
        _listed = [.. listed.OrderBy(m => m.Id)];
        _withQuorum = withQuorum;
        _mesh = mesh;
        _store = store;
        _notes = notes;
        var print = new Fingerprint();
        print.Add(System.Text.Encoding.UTF8.GetBytes(protocol == FormedList.Raft ? name : name + "/" + protocol));
        foreach (var (id, address) in _listed)
        {
            print.Add((ulong)id.Value);
            print.Add(System.Text.Encoding.UTF8.GetBytes(address));
        }
        if (_quorums.Rule != default) print.Add(System.Text.Encoding.UTF8.GetBytes(_quorums.Text));
        _listHash = print.Value;
        _settings =
            ["members " + string.Join(",", _listed.Select(m => $"{m.Id.Value}={m.Address}")), "protocol " + protocol,
            "quorums " + _quorums.Text];
    }

    /// <summary>The formed list; null until this member knows that all synced it.</summary>
    public FormedList? Formed { get; private set; }

    public long NextWake => Formed is null ? _next : Instant.Never;

    /// <summary>What the identity file held. A list of one forms by itself, and so does one that a keys file <paramref name="given"/> to everybody says: nobody is asked (pbft.md §17 H6).</summary>
    public void Start(FormedList? stored, bool formed, FormedList? given = null)
    {
        if (formed) Formed = stored;
        else if (given is not null) Form(given);
        else if (stored?.Protocol == _protocol) _offer = stored;
        if (Formed is null && _listed.Length == 1 && _listed[0].Id == _self) Form(new FormedList((_offer?.Number ?? 0) + 1, _quorums.Over([new ConfiguredMember(_self, _directory, true, _listed[0].Address)]), _protocol));
    }

    public void OnLinkUp(ReplicaId peer, ulong directory)
    {
        ref var h = ref _heard[peer.Value];
        if (h.Directory != directory) h = default;
        h.Up = true;
        h.Directory = directory;
        if (Formed is null) Announce(peer);
    }

    public void OnLinkDown(ReplicaId peer) => _heard[peer.Value] = default;

    /// <summary>Unformed members announce themselves and, at the lowest id, the offer goes out again.</summary>
    public void Pump(Instant now)
    {
        if (Formed is not null || now.Micros < _next) return;
        _next = now.Micros + 100_000;
        foreach (var (id, _) in _listed)
            if (id != _self) Announce(id);
        if (_listed.Length > 0 && _listed[0].Id == _self) Propose();
        if (Formed is null && ++_pumps % 10 == 0) NoteWhoIsMissing();
    }

    /// <summary>
    /// A second after the start, and whenever it changes: an operator who starts the first of three members would else see nothing at all.
    /// </summary>
    private void NoteWhoIsMissing()
    {
        string[] missing = [.. _listed.Where(m => m.Id != _self && !_heard[m.Id.Value].Up).Select(m => _mesh.Describe(m.Id))];
        string text = missing.Length < 2 ? string.Concat(missing) : $"{string.Join(", ", missing[..^1])} and {missing[^1]}";
        if (text == _missing) return;
        _missing = text;
        if (text.Length > 0) _notes.Note(NoteKind.Waiting, 1,
            $"waiting for {text}: a new cluster needs {(WithQuorum ? "a majority" : "all")} of its members to form");
    }

    /// <summary>A formation frame; false when it cannot be read. <paramref name="present"/> is the configuration that this member has applied.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body, ClusterConfiguration present)
    {
        var r = new ByteReader(body);
        switch ((FormationFrame)r.Byte())
        {
            case FormationFrame.Announce:
                ulong hash = r.UInt64();
                string[] settings = r.AtEnd ? [] : [r.Text(), r.Text(), r.Text()]; // members of the first release send the hash alone
                if (!r.Failed) OnAnnounce(from, hash, settings, present);
                break;
            case FormationFrame.Offer: OnOffer(from, r.Sized(), present); break;
            case FormationFrame.Accept: OnAccept(from, r.Int64()); break;
            case FormationFrame.Formed: OnFormed(from, r.Sized()); break;
            default: r.Fail(); break;
        }
        return !r.Failed;
    }

    private void OnAnnounce(in Sender from, ulong listHash, string[] settings, ClusterConfiguration present)
    {
        if (Formed is not null)
        {
            Answer(from, Formed, present);
            return;
        }
        ref var h = ref _heard[from.Id.Value];
        h.Up = true;
        h.Directory = from.Directory;
        h.SameList = listHash == _listHash;
        if (h.SameList || _differenceNoted) return;
        _differenceNoted = true;
        _notes.Note(NoteKind.Waiting, 2,
            $"member {from.Id.Value} was started with {Difference(settings)}. The cluster cannot form until these settings match");
    }

    private string Difference(string[] theirs)
    {
        if (theirs.Length == 0) return $"different settings from this member, which has {string.Join("; ", _settings)}";
        var (there, here) = (theirs.Except(_settings), _settings.Except(theirs));
        return $"{string.Join("; ", there)}, this one with {string.Join("; ", here)}";
    }

    private bool WithQuorum => _withQuorum
#if MUTANTS
        || Mutants.On(Mutant.FormedByQuorum)
#endif
        ;

    private static Func<ConfiguredMember, bool> IsSender(Sender from) => m => m.Id == from.Id;

    /// <summary>The lowest id's part: an offer when everybody is there with the same list, forming when everybody accepted.</summary>
    private void Propose()
    {
        int present = 1;
        var members = new ConfiguredMember[_listed.Length];
        for (int i = 0; i < members.Length; i++)
        {
            var (id, address) = _listed[i];
            ref var h = ref _heard[id.Value];
            bool here = id == _self || (h.Up && h.SameList);
            if (id != _self && here) present++;
            members[i] = new ConfiguredMember(id, id == _self ? _directory : here ? h.Directory : 0, true, address);
        }
        if (present < (WithQuorum ? _listed.Length / 2 + 1 : _listed.Length)) return;
        var configuration = _quorums.Over(members);
        if ((_offer is null || !_offer.Members.SequenceEqual(configuration.Members)) && !Offer(new FormedList((_offer?.Number ?? 0) + 1, configuration, _protocol))) return;
        foreach (var (id, _) in _listed)
            if (id != _self && !_heard[id.Value].Accepted) SendList(id, FormationFrame.Offer, _offer!);
    }

    private bool Offer(FormedList offer)
    {
        if (!_store.Save(0, offer.Encode(), false)) return false;
        _offer = offer;
        for (int i = 0; i < _heard.Length; i++) _heard[i].Accepted = false;
        return true;
    }

    /// <summary>The own list, to who stands in it or in the configuration: anybody else is no member of this cluster (storage.md §6.4).</summary>
    private void Answer(in Sender from, FormedList formed, ClusterConfiguration present)
    {
        if (formed.Members.Any(IsSender(from)) || present.Find(from.Id) is not null) SendList(from.Id, FormationFrame.Formed, formed);
    }

    private void OnOffer(in Sender from, ReadOnlySpan<byte> bytes, ClusterConfiguration present)
    {
        if (FormedList.Decode(bytes) is not { } offer || offer.Protocol != _protocol) return;
        if (Formed is not null)
        {
            Answer(from, Formed, present);
            return;
        }
        if (_listed.Length == 0 || from.Id != _listed[0].Id || from.Id == _self || !offer.Names(_self, _directory) || !offer.Names(from.Id, from.Directory)) return;
        if (_offer is null || offer.Number != _offer.Number || !offer.Members.SequenceEqual(_offer.Members))
        {
            if (!_store.Save(0, offer.Encode(), false)) return;
            _offer = offer;
        }
        var w = _mesh.Begin(from.Id, FrameKind.Formation);
        if (w is null) return;
        w.Byte((byte)FormationFrame.Accept);
        w.Int64(offer.Number);
        _mesh.End(from.Id);
    }

    private void OnAccept(in Sender from, long number)
    {
        if (Formed is not null || _offer is null || number != _offer.Number || !_offer.Names(from.Id, from.Directory)) return;
        _heard[from.Id.Value].Accepted = true;
        int accepted = 1;
        foreach (var m in _offer.Members)
            if (m.Id != _self && m.Directory != 0 && _heard[m.Id.Value] is { Accepted: true, Up: true } h && h.Directory == m.Directory) accepted++;
        if (accepted < _offer.Members.Count(m => m.Directory != 0)) return;
        if (!Form(_offer)) return;
        foreach (var m in _offer.Members)
            if (m.Id != _self) SendList(m.Id, FormationFrame.Formed, _offer);
    }

    private void OnFormed(in Sender from, ReadOnlySpan<byte> bytes)
    {
        if (Formed is not null || FormedList.Decode(bytes) is not { } list) return;
        if (list.Refusal(_protocol) is not null)
        {
            if (!_differenceNoted) _notes.Note(NoteKind.Setting, 2, $"member {from.Id.Value} belongs to a cluster that was formed with the protocol {list.Protocol}; this member was started with {_protocol}");
            _differenceNoted = true;
            return;
        }
        _notes.Note(NoteKind.Formed, 1, $"member {from.Id.Value} belongs to a formed cluster: joining it");
        Form(list);
    }

    private bool Form(FormedList list)
    {
        if (!_store.Save(list.ClusterId, list.Encode(), true)) return false;
        Formed = list;
        _mesh.Formed(list.ClusterId);
        _notes.Note(NoteKind.Formed, 1, $"cluster 0x{list.ClusterId:x} formed: {list.Configuration}");
        return true;
    }

    private void Announce(ReplicaId to)
    {
        var w = _mesh.Begin(to, FrameKind.Formation);
        if (w is null) return;
        w.Byte((byte)FormationFrame.Announce);
        w.UInt64(_listHash);
        foreach (string setting in _settings) w.Text(setting);
        _mesh.End(to);
    }

    private void SendList(ReplicaId to, FormationFrame frame, FormedList list)
    {
        var w = _mesh.Begin(to, FrameKind.Formation);
        if (w is null) return;
        w.Byte((byte)frame);
        w.Sized(list.Encode());
        _mesh.End(to);
    }
}
