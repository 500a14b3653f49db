using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of messages between clients, and of presence.</summary>
internal static class MessageCases
{
    private const PrimitiveKind Messages = MessageLimits.Kind;
    private const PrimitiveKind Peers = PeerRecord.Kind;
    private const long AnyRecipient = 0;
    private const long Payload = 42;
    private const long FirstPeer = 1_000;

    public static IEnumerable<GrowthCase> All =>
        [
            Of(Messages, "publish", "subscribers x messages", PublishToBusy) with
            {
                Size = 50,
            },
            Of(Messages, "publish", "subscribers of one message", PublishToWaiting) with
            {
                Size = 800,
            },
            Of(Messages, "publish", "subscribers x messages from another member", PublishToBusy) with
            {
                Size = 50,
                Members = 3,
            },
            Of(Messages, "send", "busy subscribers x messages", static t => Send(t, static _ => AnyRecipient)),
            Of(Messages, "send", "subscribers x messages to one client", static t => Send(t, static i => FirstPeer + i / 2)),
            Of(Messages, "ask", "responders x requests", static t => AskAndReply(t, responders: t.N)),
            Of(Messages, "reply", "open requests x replies", static t => AskAndReply(t, responders: 1)),
            Of(Messages, "take", "subscriptions x requests", static t => t.MeasureEach(i => Subscribe(t.Client, i))),
            Of(Messages, "leave", "subscriptions x requests", Leave),
            Open("responders disconnect", static (_, responders) => responders.ForEach(static client => client.Drop())),
            Open("responders lose their member", static (t, _) => t.Cluster.Follower.Kill()),
            Open("requests time out", static (_, _) => { }),
            new("subscribers disconnect", "clients x topics", DisconnectSubscribers)
            {
                Size = 30,
                Members = 3,
                StepRows = static n => n,
            },
            new("member learns topics", "topics x their length", LearnTopics)
            {
                Size = 3_000,
                Members = 3,
                StepRows = static _ => 500,
            },
            new("subscribers lose their member", "clients x topics", ForgetTopics) { Size = 3_000, Members = 3 },
            Of(Peers, "say", "clients x announcements", Announce),
            Of(Peers, "list", "waiting clients x changed peers", WatchPeers) with
            {
                Size = 50,
                StepRows = static n => n,
            },
            Of(Peers, "list", "waiting clients x requests", WaitForPeer),
            Of(Peers, "addresses", "clients x requests", AskForAddresses),
        ];

    private static GrowthCase Open(string subject, Action<Trial, List<TypedClient>> end) =>
        new(subject, "clients x open requests", t => EndOpenRequests(t, end))
        {
            Size = 25,
            Members = 3,
            StepRows = static n => n * n / 100,
        };

    /// <summary>The responders take their requests at another member, and never reply. The deadlines are almost equal.</summary>
    private static void EndOpenRequests(Trial t, Action<Trial, List<TypedClient>> end)
    {
        var responders = t.Prepare(_ => new TypedClient(t.Cluster, t.Cluster.Follower));
        t.Prepare(i => Subscribe(responders[i], 0, TopicRole.Answerer));
        var askers = t.TypedClients(t.N);
        t.Measure(t.N * t.N, () =>
        {
            Times(t.N * t.N, i => askers[i / t.N].Ask(Messages, "p", MessageOperation.Ask, AnyRecipient, 3_000 - i / 100, Payload));
            t.Cluster.Run(millis: 1_000);
            end(t, responders);
        });
    }

    private static Call Subscribe(TypedClient client, long number, string topic) =>
        client.Ask(Messages, topic, MessageOperation.Take, number, TopicRole.Subscriber, true, 0);

    private static void DisconnectSubscribers(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.Prepare(t.N * t.N, i => Subscribe(clients[i / t.N], i, Key(i)));
        t.Measure(t.N * t.N, () => clients.ForEach(static client => client.Drop()));
    }

    /// <summary>The larger table exceeds what a link holds.</summary>
    private static void LearnTopics(Trial t)
    {
        static string Topic(int i) => Key(i).PadRight(500, 'x');
        var stopped = t.Cluster.Follower;
        stopped.Kill();
        var clients = t.TypedClients(t.N / 1_000);
        t.Prepare(i => Subscribe(clients[i / 1_000], i, Topic(i)));
        t.Measure(t.N, () =>
        {
            t.Cluster.Start(stopped);
            var sender = t.Prepare(1, _ => new TypedClient(t.Cluster, stopped))[0];
            foreach (int i in new[] { 0, t.N / 2, t.N - 1 }) // it serves before it knows all topics
                sender.Ask(Messages, Topic(i), MessageOperation.Send, AnyRecipient, Payload).Then(AssertTaken);
        });
    }

    private static void ForgetTopics(Trial t)
    {
        var stopped = t.Cluster.Follower;
        var clients = t.Prepare(t.N / 1_000, _ => new TypedClient(t.Cluster, stopped));
        t.Prepare(i => Subscribe(clients[i / 1_000], i, Key(i)));
        t.Measure(t.N, () =>
        {
            stopped.Kill();
            t.Cluster.Run(2_000);
        });
    }

    private static Call Subscribe(TypedClient client, long number = 0, TopicRole role = TopicRole.Subscriber) =>
        client.Ask(Messages, "p", MessageOperation.Take, number, role, true, 0);

    private static List<TypedClient> Subscribers(Trial t, int count, TopicRole role = TopicRole.Subscriber)
    {
        var clients = t.TypedClients(count);
        t.Prepare(count, i => Subscribe(clients[i], 0, role));
        return clients;
    }

    /// <summary>Takes messages until a number of them has arrived, and passes on the ticket of each.</summary>
    private static Call Receive(TypedClient client, TopicRole role, int count, Action<long>? onTicket = null) =>
        client
            .Ask(Messages, "p", MessageOperation.Take, 0L, role, false, count)
            .Then(take =>
            {
                var r = take.Reader;
                int left = count;
                for (int received = r.Int32(); received > 0; received--, left--)
                {
                    var (lost, _, ticket, _) = (r.Int64(), r.Int64(), r.Int64(), MessageId.Read(ref r));
                    Assert.Equal((0, Payload), (lost, BitConverter.ToInt64(r.Sized())));
                    onTicket?.Invoke(ticket);
                }
                if (left > 0)
                    Receive(client, role, left, onTicket);
            });

    private static void PublishToWaiting(Trial t)
    {
        Subscribers(t, t.N).ForEach(static client => Receive(client, TopicRole.Subscriber, 1));
        t.Measure(t.N, () => t.Ask(MessageOperation.Publish, Payload));
    }

    /// <summary>The subscribers take their messages at the end, so that the sizes of their batches do not depend on the budget.</summary>
    private static void PublishToBusy(Trial t)
    {
        var publisher = new TypedClient(t.Cluster, t.Cluster.Members.Count > 1 ? t.Cluster.Follower : t.Cluster.Leader);
        var subscribers = Subscribers(t, t.N);
        t.Measure(t.N + t.N * t.N, () =>
        {
            t.Prepare(_ => publisher.Ask(Messages, "p", MessageOperation.Publish, Payload));
            t.Cluster.Settle();
            subscribers.ForEach(client => Receive(client, TopicRole.Subscriber, t.N));
        });
    }

    private static void AssertTaken(Call call) => Assert.Equal(MessageOutcome.Taken, (MessageOutcome)call.Body[0]);

    private static void Send(Trial t, Func<int, long> recipient)
    {
        var subscribers = Subscribers(t, t.N);
        t.Prepare(i => Say(subscribers[i], i));
        t.MeasureEach(i => t.Ask(MessageOperation.Send, recipient(i), Payload).Then(AssertTaken));
    }

    private static void AskAndReply(Trial t, int responders)
    {
        var asker = t.Client;
        foreach (var client in Subscribers(t, responders, TopicRole.Answerer))
            Receive(client, TopicRole.Answerer, t.N / responders, ticket => Reply(client, ticket));
        t.MeasureEach(_ => asker.Ask(Messages, "p", MessageOperation.Ask, AnyRecipient, 30_000, Payload).Then(AssertTaken));

        static void Reply(TypedClient client, long ticket) =>
            client.Ask(Messages, "p", MessageOperation.Reply, ticket, MessageOutcome.Taken);
    }

    private static void Leave(Trial t)
    {
        t.Prepare(i => Subscribe(t.Client, i));
        t.MeasureEach(i => t.Ask(MessageOperation.Leave, t.N - 1L - i));
    }

    private static Call Say(TypedClient client, int i) =>
        client.Ask(Peers, "peers", PeerOperation.Say, FirstPeer + i, 1, Key(i), "1", "", (byte)0);

    private static void Announce(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.MeasureEach(i => Say(clients[i], i));
    }

    /// <summary>Gets the table and the version of the current list of peers.</summary>
    private static object[] CurrentPeers(Trial t)
    {
        var list = t.Client.Ask(Peers, "peers", PeerOperation.Watch, 0L, 0L).Reader;
        return [list.Int64(), list.Int64()];
    }

    private static void WatchPeers(Trial t)
    {
        var clients = t.TypedClients(t.N);
        object[] current = CurrentPeers(t);
        t.Measure(t.N * t.N, () =>
        {
            clients.ForEach(client => WatchUntil(client, current, t.N));
            t.Each(i => Say(clients[i], i));
        });
    }

    private static void WaitForPeer(Trial t)
    {
        var clients = t.TypedClients(t.N);
        object[] current = CurrentPeers(t);
        t.Measure(2 * t.N, () =>
        {
            clients.ForEach(client => WatchUntil(client, current, 1));
            t.Cluster.Settle();
            Say(t.Client, 0);
        });
    }

    private static void WatchUntil(TypedClient client, object[] since, int changes) =>
        client
            .Ask(Peers, "peers", PeerOperation.Watch, since)
            .Then(list =>
            {
                var r = list.Reader;
                var (table, version, _, count) = (r.Int64(), r.Int64(), r.Bool(), r.Int32());
                if (count < changes)
                    WatchUntil(client, [table, version], changes - count);
            });

    private static void AskForAddresses(Trial t)
    {
        var clients = t.TypedClients(t.N);
        t.MeasureEach(i => clients[i].Ask(Peers, "peers", PeerOperation.Addresses));
    }
}
