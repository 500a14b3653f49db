using System.Text;
using Quorate.Runtime.Health;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Registers;
using Quorate.Storage;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Membership;

/// <summary>The facts that a member announces in addition to its link handshake.</summary>
/// <param name="ProcessNonce">A nonce that is unique to the process. The run number is not unique if an older copy of the directory was
/// restored.</param>
/// <param name="Client">The bound address of the client port, or an empty string.</param>
/// <param name="Features">One bit for each feature that all members must know before one may use it (<see cref="MemberFeatures"/>).</param>
/// <param name="LowSpace">Whether its disk is full.</param>
/// <param name="Directory">The state of its data directory.</param>
/// <param name="Ack">Its acknowledgment of the receiver's data directory.</param>
internal readonly record struct PeerFact(
    ulong ProcessNonce,
    string Client,
    ulong Features,
    bool LowSpace = false,
    DirectoryFact Directory = default,
    DirectoryAck Ack = default
)
{
    /// <summary>Gets the earlier starts of its data directory. They are sent only until the receiver has acknowledged this start.</summary>
    public DirectoryStart[] EarlierStarts { get; init; } = [];

    /// <summary>Gets the positions of this start and of earlier ones. They are sent as long as <see cref="EarlierStarts"/>.</summary>
    public StartPosition[] StartPositions { get; init; } = [];

    /// <summary>Gets the receiver's own receipt, which shows that its directory is an older copy.</summary>
    public ProgressReceipt? Receipt { get; init; }

    /// <summary>
    /// Gets why the cluster cannot continue without the receiver's older copy, or an empty string if it can. It is <see langword="null"/>
    /// until the sender knows of the copy.
    /// </summary>
    public string? Need { get; init; }

    /// <summary>Gets the advice of <see cref="EditedServerLines"/> for a receiver that waits to join, or null.</summary>
    public string? JoinAdvice { get; init; }

    /// <summary>Gets the facts of a member of a register group.</summary>
    public RegisterFacts? Registers { get; init; }

    /// <inheritdoc cref="DuplicateDetector.IsDuplicate"/>
    public bool IsDuplicate { get; init; }

    /// <summary>Gets the bound address of the TLS client port, or an empty string.</summary>
    public string Secure { get; init; } = "";

    /// <summary>Its <see cref="MemberOptions.HttpLogin"/>.</summary>
    public string HttpLogin { get; init; } = "";

    /// <summary>Gets the partitions that are closed at the member, with the reasons.</summary>
    public (int Partition, string Why)[] Closed { get; init; } = [];

    /// <summary>Gets the partitions that the member holds but the catalog does not list.</summary>
    public (int Partition, string Group)[] Unlisted { get; init; } = [];

    /// <summary>Gets the state of its replicas, or <see langword="null"/> if it has reported none.</summary>
    public MemberReport? Report { get; init; }

    public MemoryLevel Memory { get; init; }

    /// <summary>Gets the groups whose own memory budget is used up at the member.</summary>
    public string[] FullGroups { get; init; } = [];

    /// <summary>Gets a value indicating whether the member is departing (joining.md §6).</summary>
    public bool IsDeparting { get; init; }

    public StopStage StopStage { get; init; }

    /// <summary>Gets a value indicating whether the member is far behind in the root (<see cref="OwnLag"/>).</summary>
    public bool IsBehind { get; init; }

    /// <summary>Gets what the member's autopilot is doing or waiting for. It is empty unless the member leads.</summary>
    public string Autopilot { get; init; } = "";

    public Joining.ManagedFact Managed { get; init; }

    /// <summary>Gets what it announces for upgrades, or <see langword="null"/> if its release does not.</summary>
    public ReleaseFact? Release { get; init; }

    /// <summary>Gets its labels. They are empty if its release has no labels.</summary>
    public IReadOnlyList<Label> Labels { get; init; } = [];
}

/// <summary>The features added since release 0.1.0. All members must announce a feature before any member uses it.</summary>
internal static class MemberFeatures
{
    /// <summary>Typed primitives: a member without them stops at the first log entry of one.</summary>
    public const ulong Typed = 1;

    /// <summary>Partition groups: a member without them holds none of their partitions.</summary>
    public const ulong Groups = 2;

    /// <summary>The member's directory format includes groups, so releases without them refuse to open it.</summary>
    public const ulong DirectoryOfGroups = 4;

    /// <summary>Groups that name labels: a member without them cannot read their rows.</summary>
    public const ulong Labels = 8;

    /// <summary>Messages between clients: a member without them is sent none.</summary>
    public const ulong Messages = 16;

    /// <summary>A member of a register group, which has no rules levels, reads the frames of <see cref="JournalProgress"/>.</summary>
    public const ulong RegisterProgress = 1UL << 32;

    /// <summary>The member runs with a jute.maxbuffer that allows large log entries.</summary>
    public const ulong AcceptsLargeEntries = 1UL << 33;

    /// <summary>The member has stored that its cluster uses large log entries.</summary>
    public const ulong UsesLargeEntries = 1UL << 34;

    /// <summary>The features of all rules levels that this release implements.</summary>
    public const ulong AllRules = (FirstLevel << (int)RulesLevel.Latest) - FirstLevel;

    /// <summary>The bit of <see cref="RulesLevel.V1"/>. Later levels follow it, so other new features must use bit 32 and above.</summary>
    private const ulong FirstLevel = 32;

    /// <summary>Gets the feature that announces a level above <see cref="RulesLevel.Initial"/>.</summary>
    public static ulong Of(RulesLevel level) => FirstLevel << ((int)level - 1);

    /// <summary>Gets the highest level up to <see cref="RulesLevel.Latest"/> that features announce.</summary>
    public static RulesLevel LevelOf(ulong features) => (RulesLevel)System.Numerics.BitOperations.PopCount(features & AllRules);
}

/// <summary>
/// Exchanges <see cref="PeerFact"/> values when a link comes up and whenever they change. They use a separate frame, because release 0.1.0
/// rejects a longer handshake but ignores unknown frames. The frame is a list of (tag, length, value), and readers skip unknown tags.
/// </summary>
internal sealed class PeerFacts(Mesh mesh, PeerFact own)
{
    private const int MaxTextBytes = 256;
    private const int MaxAdviceBytes = 8192;
    private const int MaxLabelsBytes = Labels.MaxCount * 2 * (Labels.MaxChars + 1);
    private readonly PeerFact?[] _facts = new PeerFact?[256];
    private readonly bool[] _received = new bool[256]; // since its link came up
    private readonly bool[] _dropped = new bool[256]; // the newest facts did not fit into its link
    private readonly ulong[] _early = new ulong[256]; // the directory whose facts arrived before its link came up, or 0
    private readonly bool[] _knowsFeatures = new bool[256]; // of the process that its link leads to
    private readonly string?[] _needs = new string?[256];
    private readonly string?[] _joinAdvice = new string?[256];
    private PeerFact _own = own;

    private enum Tag : byte
    {
        ProcessNonce = 1,
        Client = 2,
        Features = 3,
        LowSpace = 4,
        Directory = 5,
        Ack = 6,
        Secure = 7,

        /// <summary>Repeated for each partition: its Int32 number, then the reason.</summary>
        Closed = 8,

        /// <summary>All labels, as one string.</summary>
        Labels = 9,

        /// <summary>Repeated for each partition: its Int32 number, then its group.</summary>
        Unlisted = 10,

        /// <summary>UInt64 the <see cref="MemoryLevel"/>; left out while it is normal.</summary>
        Memory = 16,

        /// <summary>A <see cref="MemberReport"/>.</summary>
        Report = 11,
        HttpLogin = 22,

        /// <summary>A list of <see cref="RecentStarts"/>.</summary>
        EarlierStarts = 23,

        /// <summary>A list of <see cref="StartPosition"/>.</summary>
        StartPositions = 40,

        /// <summary>A <see cref="ProgressReceipt"/>.</summary>
        Receipt = 41,

        /// <summary>The <see cref="RegisterFacts"/>.</summary>
        Registers = 42,
        IsDuplicate = 43,
        Need = 44,
        IsDeparting = 45,
        Autopilot = 46,

        /// <summary>Repeated for each group: its name.</summary>
        FullGroup = 47,
        IsBehind = 48,
        Managed = 49,
        StopStage = 56,
        JoinAdvice = 60,
        Release = 61,
    }

    /// <summary>Derives the nonce of a process that starts now.</summary>
    public static ulong NonceOf(Instant now) => (ulong)now.WallMillis * 0x9E3779B97F4A7C15 ^ (ulong)now.Micros;

    /// <summary>Gets the facts that this member announces.</summary>
    public PeerFact Own => _own;

    /// <summary>Gets a counter that grows whenever a link comes up or a peer's client address changes.</summary>
    public long Changes { get; private set; }

    /// <summary>Gets a peer's latest facts, or <see langword="null"/> if it was never linked or runs release 0.1.0.</summary>
    public PeerFact? Of(ReplicaId peer) => _facts[peer.Value];

    /// <summary>Whether it announced this feature, and has not come back since as a release that announces nothing.</summary>
    public bool Has(ReplicaId peer, ulong feature) =>
        _facts[peer.Value] is { } fact && (fact.Features & feature) != 0 && (_knowsFeatures[peer.Value] || !mesh.IsUp(peer));

    /// <summary>Determines whether a linked peer has announced its features without this one.</summary>
    public bool Lacks(ReplicaId peer, ulong feature) =>
        _facts[peer.Value] is { } fact && (fact.Features & feature) == 0 && _knowsFeatures[peer.Value] && mesh.IsUp(peer);

    /// <summary>Determines whether a peer has announced its facts since its link came up.</summary>
    public bool HasAnnounced(ReplicaId peer) => _received[peer.Value];

    /// <summary>Gets or sets the sources of the directory facts.</summary>
    public (StaleDirectoryDetector Own, PeerDirectories Peers)? Directories { get; set; }

    /// <summary>Gets or sets the source of <see cref="PeerFact.Release"/>, which changes with the time.</summary>
    public Func<ReleaseFact>? Release { get; set; }

    /// <summary>Determines whether a peer is linked in both directions. Otherwise it cannot announce its facts.</summary>
    public bool IsLinked(ReplicaId peer) => mesh.IsUpBothWays(peer);

    public void AnnouncePorts(string client, string secure) => Update(_own with { Client = client, Secure = secure });

    public void Announce(bool lowSpace) => Update(_own with { LowSpace = lowSpace });

    public void Announce(MemoryLevel memory) => Update(_own with { Memory = memory });

    public void Announce(ulong feature) => Update(_own with { Features = _own.Features | feature });

    public void Announce(IEnumerable<(int Partition, string Why)> closed) => Update(_own with { Closed = [.. closed] });

    public void AnnounceUnlisted(IEnumerable<(int Partition, string Group)> unlisted) => Update(_own with { Unlisted = [.. unlisted] });

    public void Announce(MemberReport report) => Update(_own with { Report = report });

    public void Announce(RegisterFacts registers) => Update(_own with { Registers = registers });

    public void AnnounceFullGroups(string[] groups) => Update(_own with { FullGroups = groups });

    public void AnnounceDeparture() => Update(_own with { IsDeparting = true });

    public void Announce(StopStage stage) => Update(_own with { StopStage = stage });

    public void AnnounceBehind(bool isBehind) => Update(_own with { IsBehind = isBehind });

    public void AnnounceAutopilot(string activity) => Update(_own with { Autopilot = activity });

    public void Announce(Joining.ManagedFact managed)
    {
        if (managed != _own.Managed)
            Update(_own with { Managed = managed });
    }

    public void AnnounceDuplicate(bool isDuplicate)
    {
        if (isDuplicate != _own.IsDuplicate)
            Update(_own with { IsDuplicate = isDuplicate });
    }

    /// <summary>Sets the <see cref="PeerFact.Need"/> for one peer.</summary>
    public void AnnounceNeed(ReplicaId peer, string? need)
    {
        if (need == _needs[peer.Value])
            return;
        _needs[peer.Value] = need;
        Announce(peer);
    }

    /// <summary>Sets the <see cref="PeerFact.JoinAdvice"/> for one peer.</summary>
    public void AnnounceJoinAdvice(ReplicaId peer, string? advice)
    {
        if (advice == _joinAdvice[peer.Value])
            return;
        _joinAdvice[peer.Value] = advice;
        Announce(peer);
    }

    private void Update(in PeerFact changed)
    {
        _own = changed;
        Announce();
    }

    /// <summary>Sends the facts again to the members whose link was full at the last attempt.</summary>
    public void ResendDropped()
    {
        for (byte id = 1; id < 255; id++)
            if (_dropped[id])
                Announce(new ReplicaId(id));
    }

    /// <summary>Sends the facts to all linked peers.</summary>
    public void Announce()
    {
        for (byte id = 1; id < 255; id++)
            if (mesh.IsUp(new ReplicaId(id)))
                Announce(new ReplicaId(id));
    }

    /// <summary>
    /// Announces the facts over a new link. The peer's facts come over the connection that the peer dials, so they may have arrived
    /// already. Their features remain valid if they came from the same directory and run.
    /// </summary>
    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run)
    {
        Changes++;
        _received[peer.Value] = false;
        _knowsFeatures[peer.Value] = _early[peer.Value] == directory && Of(peer)?.Directory.Run == run;
        _early[peer.Value] = 0;
        Announce(peer);
    }

    public void Announce(ReplicaId peer)
    {
        var w = mesh.Begin(peer, FrameKind.Facts);
        _dropped[peer.Value] = w is null && (mesh.IsUp(peer) || mesh.ExclusionOf(peer) is not null);
        if (w is null)
            return;
        Write(w, Tag.ProcessNonce, _own.ProcessNonce);
        Write(w, Tag.Features, _own.Features);
        WriteCondition(w);
        if (Directories is var (detector, peers))
            WriteDirectory(w, detector, peers, peer);
        Write(w, Tag.Client, _own.Client);
        if (_own.Secure.Length > 0)
            Write(w, Tag.Secure, _own.Secure);
        if (_own.HttpLogin.Length > 0)
            Write(w, Tag.HttpLogin, _own.HttpLogin);
        if (_own.Labels.Count > 0)
            Write(w, Tag.Labels, Labels.Text(_own.Labels));
        foreach (var (partition, reason) in _own.Closed)
            Write(w, Tag.Closed, partition, reason);
        foreach (var (partition, group) in _own.Unlisted)
            Write(w, Tag.Unlisted, partition, group);
        if (_own.Report is { } report)
        {
            w.Byte((byte)Tag.Report);
            w.Sized(report.Bytes);
        }
        mesh.End(peer);
    }

    private void WriteCondition(ByteWriter w)
    {
        if (_own.LowSpace)
            Write(w, Tag.LowSpace, 1);
        if (_own.Memory != MemoryLevel.Normal)
            Write(w, Tag.Memory, (ulong)_own.Memory);
        foreach (string group in _own.FullGroups)
            Write(w, Tag.FullGroup, group);
        if (_own.IsDeparting)
            Write(w, Tag.IsDeparting, 1);
        if (_own.StopStage != StopStage.None)
            Write(w, Tag.StopStage, (ulong)_own.StopStage);
        if (_own.IsBehind)
            Write(w, Tag.IsBehind, 1);
        if (_own.Autopilot.Length > 0)
            Write(w, Tag.Autopilot, _own.Autopilot);
        if (_own.Managed != default)
        {
            w.Byte((byte)Tag.Managed);
            _own.Managed.Write(w);
        }
        if (Release is { } release)
        {
            w.Byte((byte)Tag.Release);
            release().Write(w);
        }
    }

    /// <summary>Reads a fact about the member's condition or its data directory.</summary>
    private static PeerFact ReadCondition(in PeerFact fact, Tag tag, ref ByteReader r) =>
        tag switch
        {
            Tag.LowSpace => fact with { LowSpace = r.UInt64() != 0 },
            Tag.Memory => fact with { Memory = (MemoryLevel)Math.Min(r.UInt64(), (ulong)MemoryLevel.Exhausted) },
            Tag.FullGroup when fact.FullGroups.Length < GroupRow.MaxGroups => fact with { FullGroups = [.. fact.FullGroups, Text(ref r)] },
            Tag.IsDeparting => fact with { IsDeparting = r.UInt64() != 0 },
            Tag.StopStage => fact with { StopStage = (StopStage)Math.Min(r.UInt64(), (ulong)StopStage.Finished) },
            Tag.IsBehind => fact with { IsBehind = r.UInt64() != 0 },
            Tag.Autopilot => fact with { Autopilot = Text(ref r) },
            Tag.Managed => fact with { Managed = Joining.ManagedFact.Read(ref r) },
            Tag.Release => fact with { Release = ReleaseFact.Read(ref r) },
            Tag.Need => fact with { Need = Text(ref r) },
            Tag.JoinAdvice when r.Remaining <= MaxAdviceBytes => fact with { JoinAdvice = Sanitize(r.Bytes(r.Remaining)) },
            _ => ReadDirectory(fact, tag, ref r),
        };

    private static string Text(ref ByteReader r) => Sanitize(r.Bytes(Math.Min(r.Remaining, MaxTextBytes)));

    private void WriteDirectory(ByteWriter w, StaleDirectoryDetector detector, PeerDirectories peers, ReplicaId peer)
    {
        Write(w, detector.Own, peers.AckFor(peer));
        Write(w, detector.EarlierStartsFor(peer));
        Write(w, detector.StartPositionsFor(peer));
        if (peers.ProofFor(peer) is { } receipt)
        {
            w.Byte((byte)Tag.Receipt);
            w.Int32(ProgressReceipt.Bytes);
            receipt.Write(w);
        }
        if (_own.Registers is { } registers)
        {
            w.Byte((byte)Tag.Registers);
            w.Sized(registers.Encode());
        }
        if (_own.IsDuplicate)
            Write(w, Tag.IsDuplicate, 1);
        if (_needs[peer.Value] is { } need)
            Write(w, Tag.Need, need);
        if (_joinAdvice[peer.Value] is { } advice)
            Write(w, Tag.JoinAdvice, advice);
    }

    /// <summary>Reads a fact about data directories. Any other tag leaves the facts unchanged.</summary>
    private static PeerFact ReadDirectory(in PeerFact fact, Tag tag, ref ByteReader r) =>
        tag switch
        {
            Tag.Directory => fact with { Directory = new DirectoryFact(r.UInt64(), r.UInt64(), r.UInt64(), r.Bool(), r.Bool()) },
            Tag.Ack => fact with { Ack = new DirectoryAck(r.UInt64(), r.UInt64(), r.Bool()) },
            Tag.StartPositions => fact with { StartPositions = StartPosition.Read(ref r) },
            Tag.EarlierStarts => fact with { EarlierStarts = RecentStarts.Read(ref r) },
            Tag.Receipt => fact with { Receipt = ProgressReceipt.Read(ref r) },
            Tag.Registers => fact with { Registers = RegisterFacts.Read(ref r) },
            Tag.IsDuplicate => fact with { IsDuplicate = r.UInt64() != 0 },
            _ => fact,
        };

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        var fact = new PeerFact(0, "", 0);
        List<(int, string)> closed = [];
        List<(int, string)> unlisted = [];
        while (!r.AtEnd && !r.Failed)
        {
            var tag = (Tag)r.Byte();
            var value = r.Sized();
            var number = new ByteReader(value);
            if (tag == Tag.ProcessNonce)
                fact = fact with { ProcessNonce = number.UInt64() };
            else if (tag == Tag.Features)
                fact = fact with { Features = number.UInt64() };
            else if (tag == Tag.Client && value.Length <= MaxTextBytes)
                fact = fact with { Client = Encoding.UTF8.GetString(value) };
            else if (tag == Tag.Secure && value.Length <= MaxTextBytes)
                fact = fact with { Secure = Encoding.UTF8.GetString(value) };
            else if (tag == Tag.HttpLogin && value.Length <= MaxTextBytes)
                fact = fact with { HttpLogin = Encoding.UTF8.GetString(value) };
            else if (tag == Tag.Labels && value.Length <= MaxLabelsBytes)
                fact = fact with { Labels = Labels.Parse(Encoding.UTF8.GetString(value), isChoice: false, out _) ?? [] };
            else if (tag == Tag.Closed && value.Length <= sizeof(int) + MaxTextBytes)
                closed.Add((number.Int32(), Sanitize(number.Bytes(number.Remaining))));
            else if (tag == Tag.Unlisted && value.Length <= sizeof(int) + MaxTextBytes)
                unlisted.Add((number.Int32(), Sanitize(number.Bytes(number.Remaining))));
            else if (tag == Tag.Report)
                fact = fact with { Report = MemberReport.Decode(value, Of(from.Id)?.Report) };
            else
                fact = ReadCondition(fact, tag, ref number);
            if (number.Failed || (tag == Tag.Report && fact.Report is null))
                return false;
        }
        if (r.Failed)
            return false;
        fact = fact with { Closed = [.. closed], Unlisted = [.. unlisted] };
        if (_facts[from.Id.Value]?.Client != fact.Client || _facts[from.Id.Value]?.Secure != fact.Secure)
            Changes++;
        _facts[from.Id.Value] = fact;
        _received[from.Id.Value] = _knowsFeatures[from.Id.Value] = true;
        _early[from.Id.Value] = mesh.IsUp(from.Id) ? 0 : from.Directory;
        return true;
    }

    private static void Write(ByteWriter w, in DirectoryFact own, in DirectoryAck theirs)
    {
        w.Byte((byte)Tag.Directory);
        w.Int32(3 * 8 + 2);
        w.UInt64(own.Run);
        w.UInt64(own.WrittenAtStart);
        w.UInt64(own.Written);
        w.Bool(own.Begun);
        w.Bool(own.IsOlder);
        if (theirs.Run == 0)
            return;
        w.Byte((byte)Tag.Ack);
        w.Int32(2 * 8 + 1);
        w.UInt64(theirs.Run);
        w.UInt64(theirs.ProcessNonce);
        w.Bool(theirs.IsOlder);
    }

    private static void Write(ByteWriter w, ReadOnlySpan<DirectoryStart> starts)
    {
        if (starts.IsEmpty)
            return;
        w.Byte((byte)Tag.EarlierStarts);
        w.Int32(sizeof(int) + starts.Length * RecentStarts.BytesEach);
        RecentStarts.Write(w, starts);
    }

    private static void Write(ByteWriter w, ReadOnlySpan<StartPosition> positions)
    {
        if (positions.IsEmpty)
            return;
        w.Byte((byte)Tag.StartPositions);
        w.Int32(sizeof(int) + positions.Length * StartPosition.Bytes);
        StartPosition.Write(w, positions);
    }

    private static void Write(ByteWriter w, Tag tag, int partition, string of)
    {
        byte[] text = Encoding.UTF8.GetBytes(of);
        int length = Math.Min(text.Length, MaxTextBytes);
        w.Byte((byte)tag);
        w.Int32(sizeof(int) + length);
        w.Int32(partition);
        w.Bytes(text.AsSpan(0, length));
    }

    /// <summary>Removes control characters, because the text is shown on terminals.</summary>
    private static string Sanitize(ReadOnlySpan<byte> value) =>
        string.Concat(Encoding.UTF8.GetString(value).Where(static c => !char.IsControl(c)));

    private static void Write(ByteWriter w, Tag tag, string text)
    {
        w.Byte((byte)tag);
        w.Sized(Encoding.UTF8.GetBytes(text));
    }

    private static void Write(ByteWriter w, Tag tag, ulong value)
    {
        w.Byte((byte)tag);
        w.Int32(sizeof(ulong));
        w.UInt64(value);
    }
}
