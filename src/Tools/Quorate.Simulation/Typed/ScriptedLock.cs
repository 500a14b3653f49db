using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>A lock request made by a script.</summary>
internal sealed class ScriptedLock(ScriptedTypedClient client, string name)
    : Waiter(PrimitiveKind.Lock, System.Text.Encoding.UTF8.GetBytes(name))
{
    private Holding? _holding;

    public string WaitQueue => name;
    public bool IsHeld => State == WaiterState.Held && client.OwnMicros < client.Core.LostAt;

    public void Release()
    {
        Forget();
        client.Core.Waiters.Leave(this);
    }

    public void Forget()
    {
        if (_holding is not null)
            client.World.Holders.Over(client.World.WaitQueueNumber(name), _holding);
        _holding = null;
    }

    protected internal override void OnGranted()
    {
        _holding = new Holding(client.Machine, new SimWaiterId(client.Core.SessionId, JoinNumber), Token, () => IsHeld);
        client.Print($"holds {name}");
        client.World.Holders.Granted(client.World.WaitQueueNumber(name), _holding);
    }

    protected internal override void OnEnded(WaitFailure end, string reason) =>
        client.Print($"lock {name}: {end.ToString().ToLowerInvariant()}{(reason.Length > 0 ? ", " + reason : "")}");

    protected internal override void OnLost()
    {
        Forget();
        client.Print($"lost {name}");
    }

    protected internal override void OnLeft() => client.Print($"left {name}");

    protected internal override void OnUnavailable(string reason) => client.Print($"lock {name}: nobody answers");
}

/// <summary>A script's query for the holder of a lock.</summary>
internal sealed class ScriptedQuery(ScriptedTypedClient client, string name)
    : Query(PrimitiveKind.Lock, System.Text.Encoding.UTF8.GetBytes(name), (byte)WaitQueueOperation.Holders)
{
    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        int count = rest.Int32();
        string holder = count == 0 ? "nobody" : client.World.OwnerOf(WaiterEntry.Read(ref rest).Session);
        client.Answered($"who {name}: {holder}");
    }

    protected internal override void OnUnavailable(string reason) => client.Answered($"who {name}: nobody answers");
}
