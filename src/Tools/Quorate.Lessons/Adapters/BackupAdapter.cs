using Quorate.Lessons.Runs;
using Quorate.Protocols.Leading;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;

namespace Quorate.Lessons.Adapters;

/// <summary>Shows primary-backup. One further participant stands for the root group, which decides who is primary.</summary>
internal sealed class BackupAdapter(Cluster cluster, ScriptHeader header)
    : CoreAdapter<BackupNode>(cluster, header, new PrimaryBackupCodec()),
        IBackupEnvironment,
        IPrimaryBackupWitness
{
    private Root _root = null!;

    public PrimaryBackupOptions Options { get; } = new() { TrailingBytes = 0, MaxAppendBytes = 1 };
    public PrimaryBackupGlobalInvariants Invariants { get; private set; } = null!;
    public long Now => Cluster.Micros;

    public override void AddParticipants()
    {
        base.AddParticipants();
        var mode = Header.Variant == "async" ? ReplicationMode.Async : ReplicationMode.Sync;
        var view = View.CreateInitial(Nodes.Select(static n => new ReplicaIncarnation(n.Id, n.Directory, 0)), minInSync: 1, mode);
        Invariants = new PrimaryBackupGlobalInvariants(this, view);
        Cluster.Participants.Add(_root = new Root(this, view));
    }

    public LogMap? DurableLog(ReplicaId id, ulong directory) => Node(id).Disk.Map;

    public LogMap? LogOfPrimary(ulong term) =>
        Nodes.FirstOrDefault(n => n is { Up: true, State.IsPrimary: true } && n.State.Term == term)?.State.Log;

    public override void Asked(LogNode node, in Payload question)
    {
        var request = ViewRequest.Decode(question.Span)!;
        var content = new MessageContent($"{request.Kind}", request.Of.IsNone ? "" : $"{request.Of.Id}")
        {
            Traffic = request.Kind == ViewRequestKind.Report ? Traffic.Hidden : Traffic.Normal,
        };
        Cluster.Network.Send(ParticipantOf(node.Id), _root, content, () => _root.Receive(Node(node.Id), request));
    }

    protected override BackupNode CreateNode(ReplicaId id, ulong directory) => new(id, directory, this);

    protected override void CheckSent(BackupNode from, ReplicaId to, ProtocolMessage message)
    {
        if (message is AppendReply { Result: AppendResult.OtherTerm })
            Cluster.Report("rule.BackupOtherTerm", Tone.Neutral, from.Id);
        else if (message is AppendReply { Result: AppendResult.NeedsState or AppendResult.TooOld })
            Cluster.Report("rule.BackupNeedsState", Tone.Neutral, from.Id);
        Invariants.OnSend(from.Id, from.Directory, message);
    }

    protected override void Receive(BackupNode to, Sender sender, ProtocolMessage message)
    {
        base.Receive(to, sender, message);
        if (to.Pending == 0 && to.Delivered > to.Memory.Snapshot.Index && to.Core.StatusAt(Cluster.Now).WantsSnapshot)
            StoreSnapshot(to);
    }

    protected override (string, Tone, Field[]) Describe(BackupNode node)
    {
        var s = node.State;
        Field[] fields = [("term", s.Term), ("commit", s.Commit), .. s.Lost > 0 ? [("lost", s.Lost)] : Array.Empty<Field>()];
        return s.Role switch
        {
            ReplicaRole.Primary => ("primary", Tone.Accent, fields),
            ReplicaRole.Unregistered or ReplicaRole.Learner => ("catchingUp", Tone.Warning, fields),
            _ => ("backup", Tone.Neutral, fields),
        };
    }

    protected override MessageContent Describe(BackupNode from, ProtocolMessage message) =>
        message switch
        {
            Append { Count: 0 } m => new MessageContent("Heartbeat", "", ("term", m.Term), ("commit", m.Commit)).AsHeartbeat(),
            Append m => new("AppendEntries", LogCells.ValuesIn(from, m), ("term", m.Term), ("commit", m.Commit)),
            AppendReply { Result: AppendResult.Holds } m => LogCells.Acknowledgment(from, "AppendReply", m.Match, ("term", m.Term)),
            AppendReply m => new MessageContent("AppendReply", "✗", ("term", m.Term)).AsReply(false),
            InstallSnapshot m => new("InstallSnapshot", $"1–{m.Body.Snapshot.Index}", ("term", m.Term)),
            ViewNews m => ContentOf(View.Decode(m.Row.Span)!),
            _ => new(message.GetType().Name, ""),
        };

    private static MessageContent ContentOf(View view) => new("View", Field.Of(view.Primary.Id), FieldsOf(view));

    private static Field[] FieldsOf(View view) =>
        [
            ("term", view.Term),
            ("primary", Field.Of(view.Primary.Id)),
            ("inSync", string.Join(',', view.InSync.Select(static replica => $"{replica.Id}").DefaultIfEmpty(Field.None))),
        ];

    /// <summary>Runs the root's failure detector and rules. Its view is replicated, so it survives a crash.</summary>
    private sealed class Root(BackupAdapter adapter, View view) : Participant("root")
    {
        private const long ReportTimeoutMicros = 250_000;
        private const long PollMicros = 50_000;

        private View _view = view;
        private ViewWatch? _watch;
        private long _nextPoll;

        public override ParticipantKind Kind => ParticipantKind.Resource;
        public override bool IsUp => _watch is not null;
        public override bool CanPropose => false;
        public override long NextWake => _nextPoll;

        public override void Start()
        {
            _watch = new ViewWatch(adapter.Now, ReportTimeoutMicros);
            _nextPoll = adapter.Now + PollMicros;
        }

        public override void Crash() => _watch = null;

        public override MemberState Describe() => new(IsUp ? "management" : "down", Tone.Neutral, IsUp ? FieldsOf(_view) : [], []);

        public override void Wake()
        {
            _nextPoll = adapter.Now + PollMicros;
            if (_watch!.Next(adapter.Now, _view) is { } request)
                Decide(request);
        }

        public void Receive(BackupNode from, ViewRequest request)
        {
            if (request.Kind == ViewRequestKind.Report)
                _watch!.Receive(adapter.Now, request);
            bool isAnswered = request.Kind == ViewRequestKind.Report ? request.Version >= _view.Version : Decide(request);
            if (!isAnswered)
                SendView(from, Traffic.Periodic);
        }

        /// <summary>Applies a request, and announces the new view. Returns false if the view has not changed.</summary>
        private bool Decide(ViewRequest request)
        {
            var decided = ViewRules.Decide(_view, request).View;
            if (ReferenceEquals(decided, _view))
                return false;
            _view = decided;
            adapter.Check(() => adapter.Invariants.Ruled(decided));
            foreach (var node in adapter.Nodes.Where(static n => n.Up))
                SendView(node, Traffic.Normal);
            return true;
        }

        private void SendView(BackupNode to, Traffic traffic)
        {
            var cluster = adapter.Cluster;
            var told = new Told(_view.Encode());
            cluster.Network.Send(this, adapter.ParticipantOf(to.Id), ContentOf(_view).With(traffic), () =>
                to.Receive(cluster.Now, Sender.Host, told)
            );
        }
    }
}
