using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>One member with small memory budgets and the real primitives.</summary>
internal sealed class BudgetStage(long data = MemoryLimits.Max, long clients = MemoryLimits.Max)
{
    private int _port;

    public TypedStage Stage { get; } = new(limits: new ServingLimits { Memory = new MemoryLimits(data, clients) }, gate: new AccessGate());

    public ClientMemory Clients => Stage[1].ZooKeeper.Shares.Memory;

    /// <summary>Gets the number of the last command. All sessions share the sequence.</summary>
    public long Number { get; private set; }

    public RawClient Connect() => Stage.Connect(timeoutMillis: 40_000);

    public RawClient Dial(string host) => new(Stage.Network, Stage.Network.Open($"{host}:{++_port}"), Stage[1]);

    public RawClient Resume(RawClient was)
    {
        var client = Dial("moved");
        client.Hello(was);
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

    public (AnswerCode Code, string Reason) Do(RawClient client, Action<ByteWriter> change, long? confirmed = null)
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
        Assert.Equal(MemoryLevel.Exhausted, Stage[1].Member.Memory.Level);
        return client;
    }

    /// <summary>Waits for the answer to the last command, or its refusal.</summary>
    public (AnswerCode Code, string Reason) Outcome(RawClient client)
    {
        Stage.Network.Until(() => client.Heard.Exists(static came => came.Kind is MemberFrame.Answer or MemberFrame.Refused));
        if (client.Heard.Exists(static came => came.Kind == MemberFrame.Answer))
            return (client.AwaitAnswer(Number), "");
        var refused = client.AwaitRefused();
        return (refused.Code, refused.Reason);
    }
}
