using Quorate.Protocols.MultiPaxos;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.Tests.MultiPaxos;

/// <summary>Tests which promises a candidate counts (paxos.md §4.3.3, storage.md §6.3).</summary>
public class PromiseTests
{
    private static readonly Ballot s_older = new(1, new ReplicaId(3));
    private static readonly Sender s_acceptor = new(new ReplicaId(2), 2, 1);

    private static readonly ClusterConfiguration s_voters = new(
        Enumerable.Range(1, 3).Select(id => new ConfiguredMember(new ReplicaId((byte)id), (ulong)id, true, $"n{id}"))
    );

    private readonly MultiPaxosCore _core = new(new MultiPaxosOptions());
    private readonly Outbox _outbox = new();
    private Instant _now = new(1_000_000, 0);

    [Fact]
    public void A_candidate_requests_the_rest_of_a_partial_report_before_it_selects_values()
    {
        BecomeCandidate();
        var firstPart = new Promised
        {
            Ballot = _core.State.Promised,
            Chosen = default,
            Feeds = true,
            Last = 2,
            Runs = [new AcceptedRun(1, 1, s_older.Term)],
            Run = 1,
            SentMicros = 1,
        };

        _core.Receive(_now, s_acceptor, firstPart, _outbox);

        var request = Assert.IsType<Prepare>(Assert.Single(Sent()));
        Assert.Equal((true, 2L), (request.More, request.From));
        Assert.Equal(Role.Candidate, _core.State.Role);
    }

    [Fact]
    public void A_promise_from_another_directory_does_not_complete_a_quorum()
    {
        static Report EmptyReport(byte id, ulong directory) => new(new ReplicaId(id), directory, 1, default, true, 0, []);

        Assert.NotNull(OpenRange.Choose(s_voters, [EmptyReport(1, 1), EmptyReport(2, 2)], new ReplicaId(1), 1));
        Assert.Null(OpenRange.Choose(s_voters, [EmptyReport(1, 1), EmptyReport(2, 99)], new ReplicaId(1), 1));
    }

    private List<ProtocolMessage> Sent() =>
        [.. _outbox.Actions.ToArray().Where(a => a.Kind == OutboxActionKind.Send).Select(a => a.Message!)];

    private void BecomeCandidate()
    {
        var recovered = new Recovered
        {
            Self = new ReplicaId(1),
            Directory = 1,
            Run = 1,
            Seed = 3,
            Promise = new Promise(s_older.Term, 0, 0),
            Log = new LogMap(),
            Configurations = [new ConfigurationAt(0, s_voters)],
        };
        _core.Start(_now, recovered, _outbox);
        for (int i = 0; i < 50 && _core.State.Role != Role.PreCandidate; i++)
        {
            _now = new Instant(Math.Max(_now.Micros, _core.NextWake), 0);
            _core.Wake(_now, _outbox);
        }
        var ballot = Sent().OfType<PrePrepare>().Last().Ballot;
        _core.Receive(_now, s_acceptor, new PrePrepareReply(ballot, true, s_older, default, true), _outbox);
        _core.Durable(_now, _outbox.LastTicket, _outbox);
        _outbox.Clear();
    }
}
