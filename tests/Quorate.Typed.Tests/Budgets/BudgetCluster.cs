using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>Runs one member with small memory budgets and the real primitives.</summary>
internal sealed class BudgetCluster(long data = MemoryLimits.Max, long clients = MemoryLimits.Max)
{
    private int _port;

    public TypedCluster Cluster { get; } =
        new(limits: new ServingLimits { Memory = new MemoryLimits(data, clients) }, gate: new AccessGate());

    public ClientMemory Clients => Cluster[1].ZooKeeper.Shares.Memory;

    /// <summary>Gets the number of the last command. All sessions share the sequence.</summary>
    public long Number { get; private set; }

    public RawClient Connect() => Cluster.Connect(timeoutMillis: 40_000);

    public RawClient Dial(string host) => new(Cluster.Network, Cluster.Network.Open($"{host}:{++_port}"), Cluster[1]);

    public RawClient Resume(RawClient previous)
    {
        var client = Dial("moved");
        client.Hello(previous);
        Assert.Equal(HandshakeResult.Welcome, client.AwaitWelcome());
        return client;
    }

    /// <summary>Writes the arguments of a change of the key "k", followed by changes that do nothing.</summary>
    public static Action<ByteWriter> Change(DataAction action, int valueBytes = 0, int changes = 1, DataCondition condition = default) =>
        w =>
        {
            default(FenceMark).Write(w);
            w.Int32(changes);
            new DataChange
            {
                Action = action,
                Condition = condition,
                Key = "k"u8,
                Value = new byte[valueBytes],
            }.Write(w);
            for (int i = 1; i < changes; i++)
                new DataChange { Action = DataAction.Check }.Write(w);
        };

    public void Send(RawClient client, Action<ByteWriter> change, long? confirmed = null) =>
        client.Command(++Number, confirmed ?? Number - 1, PrimitiveKind.Map, "M", (byte)DataOperation.Change, change);

    public (AnswerCode Code, string Reason) Execute(RawClient client, Action<ByteWriter> change, long? confirmed = null)
    {
        Send(client, change, confirmed);
        return Outcome(client);
    }

    public (AnswerCode Code, string Reason) Transact(RawClient client, TransactionOperation operation, Action<ByteWriter> arguments)
    {
        client.Command(++Number, Number - 1, PrimitiveKind.Transaction, TransactionLog.Name, (byte)operation, arguments);
        return Outcome(client);
    }

    /// <summary>Takes locks in a new session until the budget and the reserve are used up.</summary>
    public RawClient Exhaust()
    {
        var client = Connect();
        do client.Join(++Number, new string('l', 490) + Number, confirmed: Number - 1);
        while (Outcome(client).Code == AnswerCode.Done);
        Assert.Equal(MemoryLevel.Exhausted, Cluster[1].Member.Memory.Level);
        return client;
    }

    /// <summary>Waits for the answer to the last command, or its refusal.</summary>
    public (AnswerCode Code, string Reason) Outcome(RawClient client)
    {
        Cluster.Network.Until(() => client.Received.Exists(static frame => frame.Kind is MemberFrame.Answer or MemberFrame.Refused));
        if (client.Received.Exists(static frame => frame.Kind == MemberFrame.Answer))
            return (client.AwaitAnswer(Number), "");
        var refused = client.AwaitRefused();
        return (refused.Code, refused.Reason);
    }
}
