using System.Globalization;

namespace Quorate.Growth.Tests.Harness;

/// <summary>One run of a case at one size, on a new cluster. The case prepares its state, and then calls <see cref="Measure"/> once.</summary>
internal sealed class Trial(GrowthCase growthCase, int size)
{
    public const string CustomKind = "store";

    public GrowthCluster Cluster { get; } = new(growthCase);
    public int N => size;
    public PrimitiveKind Kind => growthCase.Kind;

    /// <summary>Gets the name of the primitive that the case uses, unless it needs several.</summary>
    public string Name =>
        Kind switch
        {
            PrimitiveKind.Own => CustomKind + "/p",
            PrimitiveKind.Groups => GroupRow.CatalogName,
            _ => "p",
        };

    public TypedClient Client => field ??= TypedClients(1)[0];
    public ZooKeeperClient ZooKeeper => field ??= ZooKeeperClients(1)[0];
    public Measurement? Result { get; private set; }

    /// <summary>Gets a key or name of a fixed length, in the order of its number.</summary>
    public static string Key(int number) => string.Create(CultureInfo.InvariantCulture, $"k{number:D6}");

    public static List<T> Times<T>(int count, Func<int, T> create) => [.. Enumerable.Range(0, count).Select(create)];

    public List<T> Each<T>(Func<int, T> create) => Times(N, create);

    public Call Command(Enum operation, params object[] arguments) => Client.Command(Kind, Name, operation, arguments);

    public Call Ask(Enum operation, params object[] arguments) => Client.Ask(Kind, Name, operation, arguments);

    public List<TypedClient> TypedClients(int count, int timeoutMillis = WireClient.LongTimeoutMillis) =>
        Prepare(count, _ => new TypedClient(Cluster, Cluster.Leader, timeoutMillis));

    public List<ZooKeeperClient> ZooKeeperClients(int count, int timeoutMillis = WireClient.LongTimeoutMillis) =>
        Prepare(count, _ => new ZooKeeperClient(Cluster, Cluster.Leader, timeoutMillis));

    /// <summary>Sends N requests, and waits for their responses.</summary>
    public List<T> Prepare<T>(Func<int, T> send) => Prepare(N, send);

    public List<T> Prepare<T>(int count, Func<int, T> send)
    {
        int open = Cluster.OpenCalls;
        var sent = Times(count, send);
        Cluster.Until(() => Cluster.OpenCalls <= open);
        return sent;
    }

    /// <summary>Measures N requests that are one item each.</summary>
    public List<Call> MeasureEach(Func<int, Call> send)
    {
        List<Call> calls = [];
        Measure(N, () => calls = Each(send));
        return calls;
    }

    /// <summary>Measures the work of all members from the start of an action until all requests are answered and the members are idle.</summary>
    /// <param name="items">The number of inputs, and of things that are delivered, returned or removed.</param>
    public void Measure(long items, Action action)
    {
        Assert.Null(Result);
        if (Client.IsConnected && Kind != PrimitiveKind.Session)
            Client.Confirm().Wait(); // otherwise the first measured command removes all responses of the preparation
        Cluster.Settle();
        Cluster.Sent.Clear();
        foreach (var member in Cluster.Members)
            member.LongestTurn = 0;
        long before = Cluster.Work;
        action();
        Cluster.AwaitResponses();
        Cluster.Settle();
        Result = new(N, items, Cluster.Work - before, Cluster.Members.Max(static member => member.LongestTurn));
        if (growthCase.Operation is { } operation)
            Assert.Contains(operation, Cluster.Sent);
    }

    /// <summary>Waits until each client has received a number of events, and checks that it has no more.</summary>
    public void AwaitEvents(int count, params IEnumerable<WireClient> clients)
    {
        foreach (var client in clients)
        {
            Cluster.Until(() => client.Events >= count || !client.IsConnected);
            Assert.Equal(count, client.Events);
        }
    }
}

/// <summary>The work of one trial.</summary>
internal sealed record Measurement(int Size, long Items, long Work, long LongestTurn)
{
    public double WorkPerItem => (double)Work / Items;
}
