using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A consumer's waiter in a queue, and the item that it received.</summary>
internal sealed class SimTakeRequest(
    ServedWorld world,
    TypedClient client,
    QueueUser user,
    PrimitiveKind kind,
    byte[] name,
    TakeTerms terms
) : Waiter(kind, name)
{
    private bool _hasFailed,
        _isOver;

    public long Id { get; private set; }
    public long Value { get; private set; }
    public Holding? Holding { get; private set; }

    public void Release(bool hasFailed)
    {
        _hasFailed = hasFailed;
        Forget();
        client.Core.Waiters.Leave(this);
    }

    public void Forget()
    {
        _isOver = true;
        if (Holding is not null)
            world.Work.Items.Over(Value, Holding);
    }

    protected internal override void WriteJoin(ByteWriter into, string client)
    {
        default(FenceMark).Write(into);
        terms.Write(into);
    }

    protected internal override void WriteLeave(ByteWriter into, long number)
    {
        into.Int64(number);
        into.Bool(_hasFailed);
    }

    protected internal override void ReadEntry(long token, ref ByteReader rest)
    {
        var taken = TakenItem.ReadAfterToken(token, ref rest);
        (Id, Value) = (taken.Id, DataRows.Number(taken.Value));
    }

    /// <summary>A late grant is no delivery: its reservation may have ended, so no worker gets the item unless it is extended.</summary>
    protected internal override void OnGranted()
    {
        if (IsLate)
            client.TraceLine($"hears late of item {Value}");
        else
            Deliver();
        user.Granted(this);
    }

    protected internal override void OnEnded(WaitFailure end, string reason)
    {
        if (end == WaitFailure.Invalid)
            throw new BreachException("AnswersFit", $"client {client.Number} may not take an item: {reason}");
        user.Over(this);
    }

    protected internal override void OnLost()
    {
        client.TraceLine($"has lost item {Value}");
        world.Stats.LocksLost++;
        Forget();
        user.Over(this);
    }

    protected internal override void OnUnavailable(string reason) => user.Over(this);

    private void Deliver()
    {
        Holding = new Holding(client.Number, new SimWaiterId(client.Core.SessionId, JoinNumber), Token, () =>
            !_isOver && State == WaiterState.Held && client.Now.Micros < Math.Min(client.Core.LostAt, HeldUntil)
        );
        client.TraceLine($"has item {Value}: {Holding}");
        world.Work.Items.Given(Value, Holding);
    }
}

/// <summary>A producer that waits with its item for capacity in a queue.</summary>
internal sealed class SimCapacityRequest(ServedWorld world, TypedClient client, QueueUser user, byte[] name, int capacity, long value)
    : Waiter(PrimitiveKind.Queue, name)
{
    private bool _hasWaited;

    protected internal override byte JoinOperation => (byte)QueueOperation.Put;

    protected internal override void WriteJoin(ByteWriter into, string client)
    {
        default(FenceMark).Write(into);
        into.Int32(capacity);
        into.Sized(DataRows.Bytes(value));
    }

    protected internal override void WriteLeave(ByteWriter into, long number)
    {
        into.Int64(number);
        into.Bool(false);
    }

    protected internal override void ReadEntry(long token, ref ByteReader rest) => _hasWaited = rest.Remaining > 0;

    protected internal override void OnGranted()
    {
        world.Work.Items.Added(value);
        if (_hasWaited)
            client.Core.Waiters.Leave(this); // removes the waiter's row
        else
            client.Core.Waiters.Drop(this);
        user.Over(this);
    }

    protected internal override void OnEnded(WaitFailure end, string reason)
    {
        if (end == WaitFailure.Invalid)
            throw new BreachException("AnswersFit", $"client {client.Number} may not add an item: {reason}");
        if (end == WaitFailure.NoRoom)
            world.Work.Items.Never(value);
        user.Over(this);
    }

    protected internal override void OnLost() => user.Over(this);

    protected internal override void OnUnavailable(string reason)
    {
        world.Work.Items.Never(value);
        user.Over(this);
    }
}
