using System.Globalization;
using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Typed;
using Quorate.Typed.Backup;
using Quorate.Typed.Gossip;
using Quorate.ZooKeeper;

namespace Quorate.Hosting;

/// <summary>Creates a member's state machines and its client frontends.</summary>
internal sealed class MemberFrontends(
    FrontendOptions options,
    PartitionStateMachine machine,
    IEventLog eventLog,
    TurnClock clock,
    ProcessMetrics process,
    IUsers? users = null,
    IAudit? audit = null,
    IReadOnlyDictionary<string, CustomFunction>? own = null,
    AnonymousRules? anonymous = null
) : IFrontendFactory
{
    private readonly TypedMetrics _typed = new();
    private readonly AccessGate _gate = new(users, audit) { Anonymous = anonymous };

    public ZooKeeperFrontend Frontend { get; private set; } = null!;

    public BackupFrontend Backups { get; private set; } = null!;

    /// <summary>Counts all clients of this member, whereas <c>mntr</c> reports only ZooKeeper clients.</summary>
    public int ConnectionCount => Frontend.ConnectionCount + _typed.Connections + Frontend.Shares.Multiplexing!.ConnectionCount;

    public int WatchCount => Frontend.WatchCount + _typed.Watches;

    public long Received => Frontend.Received + _typed.Received;

    public long Sent => Frontend.Sent + _typed.Sent;

    public IStateMachine CreateMachine() => machine;

    public ulong Features =>
        MemberFeatures.Typed | MemberFeatures.Groups | MemberFeatures.Labels | MemberFeatures.Messages | MemberFeatures.AllRules;

    public ICatalog? CatalogOf(IStateMachine machine) => new CatalogView(((PartitionStateMachine)machine).Store);

    public IGossipGroups? GossipOf(Member member, ICatalog catalog) => new GossipGroups(member, catalog);

    public IStateMachine CreatePartitionMachine() =>
        new PartitionStateMachine(eventLog: eventLog, own: own) { Store = { Stored = { TestClock = machine.Store.Stored.TestClock } } };

    public IFrontend CreatePartitionFrontend(IStateMachine machine, ISessions sessions, Member member, int partition, KeyShare keys) =>
        new TypedFrontend(
            ((PartitionStateMachine)machine).Store,
            sessions,
            Frontend.Shares,
            new PartitionView(member, sessions, () => ((SessionHost)sessions).Configuration) { Keys = keys }
        )
        {
            Gate = _gate,
            Metrics = _typed,
        };

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member)
    {
        var both = (PartitionStateMachine)machine;
        var values = new FourLetterValues(member, sessions, options, clock, process);
        var ensemble = new EnsembleView(member, both.Tree);
        Frontend = new ZooKeeperFrontend(both.Tree, sessions, options, eventLog, values, ensemble, member.ReadOnly)
        {
            Audit = audit,
            Reconfig = options.AllowReconfig ? new ReconfigCalls(member, both.Tree, ensemble, _gate.AuthorizeReconfig, audit) : null,
        };
        var typed = new TypedFrontend(both.Store, sessions, Frontend.Shares, new ClusterView(member, eventLog))
        {
            Gate = _gate,
            Metrics = _typed,
        };
        var protocols = new ClientProtocols(member, typed);
        Backups = protocols.Backups;
        return protocols.CreatePort(Frontend, sessions);
    }

    /// <summary>
    /// Provides the member's values for four-letter words. ZooKeeper's tools expect one leader and its followers, so the member that the
    /// others treat as their leader reports itself as the leader in every protocol.
    /// </summary>
    internal sealed class FourLetterValues(
        Member member,
        ISessions sessions,
        FrontendOptions frontend,
        TurnClock clock,
        ProcessMetrics process
    ) : IMemberMetrics
    {
        private static readonly CultureInfo s_invariant = CultureInfo.InvariantCulture;
        private readonly long _began = clock.Now.Micros;

        public string Mode =>
            sessions.Alone && Line is null
                ? "standalone"
                : member.Status.Role switch
                {
                    Kernel.Role.Leader => "leader",
                    Kernel.Role.Learner => "observer",
                    Kernel.Role.Peer when member.Status.Leader == member.Options.Self => "leader",
                    _ => "follower",
                };

        public long ServerId => Line?.Id ?? member.Options.Self.Value;

        private ServerLine? Line => member.Sessions.Configuration.Find(member.Options.Self)?.Server;

        public ulong Term => member.Status.Term;

        public long UptimeMillis => (clock.Now.Micros - _began) / Instant.MicrosPerMilli;

        public string ClientAddress => member.ClientAddress;

        public long SnapshotBytes => OnDisk ? member.Store.Snapshots.ReserveBytes + member.Store.Snapshots.Newest(0).Bytes : 0;

        public long JournalBytes
        {
            get
            {
                var (ring, spare) = member.Store.Journal.Segments;
                return OnDisk ? (long)(ring + spare) * member.Options.Storage.SegmentBytes : 0;
            }
        }

        private bool OnDisk => member.Options.Storage.Level != StorageLevel.Memory;

        public void AddTo(List<KeyValuePair<string, string>> lines)
        {
            void Add(string key, long value) => lines.Add(new(key, value.ToString(s_invariant)));
            Add("commit_index", member.Status.Commit);
            Add("applied_index", member.Sessions.AppliedIndex);
            // Covers the whole replicated state, so members at the same applied index have the same digest.
            Add("state_digest", unchecked((long)StateSnapshots.DigestOf(member.Sessions)));
            Add("stale_sessions_expired", member.Sessions.ExpiredCount);
            if (Mode == "standalone")
                return;
            Add("quorum_size", member.Sessions.Configuration.VoterCount);
            if (Mode == "leader")
                AddLeaders(Add);
        }

        public void AddProcess(List<KeyValuePair<string, string>> lines) => process.AddTo(lines);

        public void AddConfiguration(List<KeyValuePair<string, string>> lines)
        {
            string port = member.PeerAddress[(member.PeerAddress.LastIndexOf(':') + 1)..];
            long tick = frontend.TickTimeMillis * Instant.MicrosPerMilli;
            lines.Add(new("syncLimit", ((Limits.MaxApplyLagMicros + tick - 1) / tick).ToString(s_invariant)));
            lines.Add(new("electionPort", Line?.ElectionPort.ToString(s_invariant) ?? port));
            lines.Add(new("quorumPort", port));
            lines.Add(new("peerType", Mode == "observer" ? "1" : "0"));
        }

        /// <summary>Adds the values that only a leader reports. Only connected members count as followers or observers.</summary>
        private void AddLeaders(Action<string, long> add)
        {
            int followers = 0;
            int observers = 0;
            foreach (var m in member.Sessions.Configuration.Members)
            {
                if (m.Id == member.Options.Self || !member.Mesh.IsUp(m.Id))
                    continue;
                if (m.Voter)
                    followers++;
                else
                    observers++;
            }
            var (last, min, max) = sessions.ProposalBytes;
            add("learners", followers + observers);
            add("synced_followers", followers);
            add("synced_non_voting_followers", 0);
            add("synced_observers", observers);
            add("pending_syncs", sessions.PendingSyncs);
            add("leader_uptime", (clock.Now.Micros - member.Sessions.LeaderSince) / Instant.MicrosPerMilli);
            add("last_proposal_size", last);
            add("min_proposal_size", min);
            add("max_proposal_size", max);
        }
    }
}
