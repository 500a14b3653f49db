using Quorate.Protocols.AtomicCommit;
using Quorate.Storage;
using Quorate.Transport;
using Quorate.Transport.Sockets;

namespace Quorate.Commit;

/// <summary>
/// The event loop's part of two-phase commit: one core per local resource, their shared journal, and the connections to other processes.
/// Messages between local cores are delivered directly and in order.
/// </summary>
internal sealed class CommitTurn : IPollable, IMeshHandler, IDisposable
{
    /// <summary>The number of commits that run at once. Others wait, so that a burst does not use up their time to prepare.</summary>
    private const int MaxVoting = 1024;

    private readonly Queue<(CommitRequest Request, Action<AnswerKind, string?> Answer)> _queuedCommits = new();

    /// <summary>Identifies this kind of process in the handshake, so that it and cluster members reject each other.</summary>
    private const ulong Cluster = 0x32_50_43_31; // "2PC1"

    private readonly Dictionary<int, string> _remoteAddresses;
    private readonly Dictionary<ReplicaId, ReplicaId> _processes = []; // maps each resource to its process
    private readonly List<CommitParticipant> _participants = [];
    private readonly Queue<QueuedMessage> _messages = new();
    private readonly Dictionary<long, Action<AnswerKind, string?>> _pendingCommits = [];
    private readonly HashSet<TransactionId> _orphanedTransactions = [];
    private readonly PayloadChunks _chunks = new();
    private readonly CommitCodec _codec = new();
    private readonly MemberStore _store;
    private readonly IEventLog _eventLog;
    private readonly Mesh _mesh;
    private long _proposals;

    private readonly record struct QueuedMessage(ReplicaId From, ReplicaId To, ProtocolMessage Message);

    public CommitTurn(TwoPhaseCommitOptions options, MemberStore store, INetwork network, Action<Action> post, IEventLog eventLog)
    {
        _store = store;
        _eventLog = eventLog;
        PrepareTimeout = options.PrepareTimeout;
        _remoteAddresses = new(options.Elsewhere);
        Self = new ReplicaId((byte)options.Here.Keys.Min());
        foreach (int number in options.Here.Keys)
            _processes.Add(new ReplicaId((byte)number), Self);
        foreach (var (number, address) in _remoteAddresses)
            _processes.Add(
                new ReplicaId((byte)number),
                new ReplicaId((byte)_remoteAddresses.Where(e => e.Value == address).Min(e => e.Key))
            );
        // The run includes the directory ID, so a directory that was wiped never reuses a transaction name.
        var identity = store.Identity;
        Run = unchecked(identity.Directory + identity.Run);
        _mesh = new Mesh(network, eventLog, new MeshIdentity(Self, identity.Directory, identity.Run, Cluster, 1, options.Address), this);
        foreach (var (number, resource) in options.Here.OrderBy(h => h.Key))
            _participants.Add(new CommitParticipant(number, resource, store.Journal.Partition(number), this, post, eventLog));
        if (_remoteAddresses.Count > 0)
            _mesh.Listen(options.Address);
    }

    /// <summary>The lowest-numbered local resource. Its core coordinates the transactions that begin in this process.</summary>
    public ReplicaId Self { get; }

    public ulong Run { get; }
    public TimeSpan PrepareTimeout { get; }
    public Instant Now { get; private set; }

    /// <summary>Whether new requests are ignored because the process is stopping.</summary>
    public bool IsClosing { get; private set; }

    /// <summary>Called when everything is on the disk after <see cref="BeginClose"/>.</summary>
    public Action? Closed { get; set; }

    /// <summary>Recovers and starts the cores. Called before the first turn.</summary>
    public void Start(Instant now)
    {
        Now = now;
        _mesh.SetPeers([.. _processes.Values.Distinct().Where(p => p != Self).Select(p => (p, _remoteAddresses[p.Value]))]);
        var all = new ClusterConfiguration(_processes.Keys.Select(static number => new ConfiguredMember(number, 0, true, "")));
        foreach (var participant in _participants)
            participant.Start(now, Run, all);
    }

    public void BeginTurn(Instant now)
    {
        Now = now;
        _mesh.BeginTurn(now);
    }

    public long Poll(Instant now)
    {
        Now = now;
        if (IsClosing)
        {
            _store.Poll(now);
            if (_store.IsClosed)
                Closed!();
            return _store.NextWake;
        }
        do
        {
            PollParticipants();
            _store.Poll(now);
            if (_store.Failed is { } failed)
                throw failed; // stops the loop, because pending writes may be lost
        } while (_participants.Exists(static p => p.HasNewDurableWrites));
        _mesh.Poll(now);
        long wake = CanBeginCommit ? 0 : Math.Min(_store.NextWake, _mesh.NextWake);
        foreach (var participant in _participants)
            wake = Math.Min(wake, participant.NextWake);
        return wake;
    }

    /// <summary>Requests a commit. The callback runs in a later turn, or never if this process stops first.</summary>
    public void Commit(CommitRequest request, Action<AnswerKind, string?> answer)
    {
        if (IsClosing)
            return;
        _queuedCommits.Enqueue((request, answer));
    }

    public void Answer(long proposal, AnswerKind answer, string? reason)
    {
        if (_pendingCommits.Remove(proposal, out var callback))
            callback(answer, reason);
    }

    /// <summary>Starts flushing pending writes to disk.</summary>
    public void BeginClose()
    {
        IsClosing = true;
        _store.BeginClose();
    }

    public void Dispose()
    {
        foreach (var participant in _participants)
            participant.Dispose();
        _store.Dispose();
    }

    public IEnumerable<ResourceCalls> Resources => _participants.Select(static p => p.Resource);

    // ---- Messages

    public void Send(ReplicaId from, ReplicaId to, ProtocolMessage message)
    {
        var process = _processes[to];
        if (process == Self)
        {
            _messages.Enqueue(new QueuedMessage(from, to, message));
            return;
        }
        if (_mesh.Begin(process, FrameKind.Protocol) is not { } frame)
            return; // the core retries
        frame.Byte(to.Value);
        frame.Byte(from.Value);
        _codec.Encode(message, _participants[0].Entries, frame);
        _mesh.End(process);
    }

    public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body)
    {
        if (kind != FrameKind.Protocol)
            return true;
        if (body.Length < 2 || _codec.Decode(body[2..], _chunks, default) is not { } message)
            return false;
        var to = new ReplicaId(body[0]);
        var sender = new ReplicaId(body[1]);
        if (_processes.GetValueOrDefault(sender) != from.Id || FindParticipant(to) is null)
            return false;
        _messages.Enqueue(new QueuedMessage(sender, to, message));
        return true;
    }

    // The cores retransmit on a timer, and do not use the state of connections for failure detection.
    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link) { }

    public void OnLinkDown(ReplicaId peer) { }

    // Two-phase commit has no bulk transfers, so any that arrive are dropped.
    public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length) { }

    public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) { }

    public void OnBulkEnd(Sender from, bool whole) { }

    /// <summary>Returns whether the transaction's coordinator can be queried. One that lost its data must not presume an abort.</summary>
    public bool HasKnownCoordinator(ReplicaId resource, TransactionId id)
    {
        if (_processes.TryGetValue(id.Coordinator, out var process) && (process != Self || BeganInThisDirectory(id)))
            return true;
        if (_orphanedTransactions.Add(id))
            _eventLog.Log(
                LogEvent.Waiting,
                Severity.Warning,
                $"resource {resource.Value} has prepared {TransactionName.Format(id)}, but its "
                    + "coordinator's records are lost: check the outcome at the other resources, then commit or roll it back manually"
            );
        return false;
    }

    private bool BeganInThisDirectory(TransactionId id) => unchecked(id.Run - _store.Identity.Directory) - 1 < _store.Identity.Run;

    private CommitParticipant? FindParticipant(ReplicaId number) => _participants.Find(p => p.Number == number);

    private bool CanBeginCommit => _queuedCommits.Count > 0 && _pendingCommits.Count < MaxVoting;

    private void PollParticipants()
    {
        while (CanBeginCommit)
        {
            var (request, answer) = _queuedCommits.Dequeue();
            _pendingCommits.Add(++_proposals, answer);
            FindParticipant(Self)!.Propose(Now, _proposals, request);
        }
        foreach (var participant in _participants)
            participant.Poll(Now);
        while (_messages.TryDequeue(out var message))
        {
            if (message.Message is Inquiry m && m.Id.Coordinator == message.To && !HasKnownCoordinator(message.From, m.Id))
                continue;
            FindParticipant(message.To)!.Receive(Now, new Sender(message.From), message.Message);
        }
    }
}
