using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>
/// A caller that adds and takes items in a work queue and a small bounded queue, and completes some of them. Both queues are drained at the
/// end.
/// </summary>
internal sealed class QueueUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    private const int Capacity = 2;
    public static readonly byte[] Name = "jobs"u8.ToArray();
    public static readonly PrimitiveKind[] Kinds = [PrimitiveKind.WorkQueue, PrimitiveKind.Queue];

    private SimTakeRequest? _item,
        _completing;
    private SimCapacityRequest? _room;
    private int _next;
    private bool _hasAdded;

    protected override bool HasFinished => _next == Kinds.Length;

    public override void Vanish()
    {
        _item?.Forget();
        if (_completing is null)
            return;
        _completing.Forget();
        Work.Items.MayBeCompleted(_completing.Value); // its outcome will never be known
    }

    /// <summary>Called when this user has received an item.</summary>
    public void Granted(SimTakeRequest item)
    {
        if (item != _item)
            return;
        if (item.IsLate)
            OnTimeout(); // its reservation may be nearly over
        else
            Wait(IsFinishing ? Random.Below(2_000) : Random.Below(Random.Chance(0.2) ? World.Plan.LongestRest : 50_000));
    }

    public void Over(SimTakeRequest item)
    {
        if (item != _item)
            return;
        _item = null;
        Over();
    }

    public void Over(SimCapacityRequest room)
    {
        if (room != _room)
            return;
        _room = null;
        Over();
    }

    protected override void Ask()
    {
        var kind = Kinds[Random.Below(2)];
        if (!Random.Chance(0.45))
            Take(kind, Instant.Never);
        else if (kind == PrimitiveKind.WorkQueue)
            Add(_ => { });
        else
            AddToBoundedQueue();
    }

    protected override void SendFinalRequest()
    {
        if (!_hasAdded)
        {
            Add(added => _hasAdded = added);
            return;
        }
        var kind = Kinds[_next];
        Look(
            kind,
            Name,
            (byte)QueueOperation.Count,
            w =>
            {
                default(FenceMark).Write(w);
                w.Byte((byte)QueuePart.Items);
            },
            (Outcome outcome, AnswerCode _, ref ByteReader rest) =>
            {
                if (outcome != Outcome.Answered)
                    return;
                if (rest.Int64() == 0)
                    _next++;
                else
                    Take(kind, Client.Now.Micros + 300_000); // another client may hold the last item
            }
        );
    }

    /// <summary>Stops waiting, or completes or releases the item.</summary>
    protected override void OnTimeout()
    {
        if (_room is { } room)
        {
            _room = null;
            Client.Core.Waiters.Leave(room); // it may have been added
            Over();
        }
        if (_item is not { } item)
            return;
        _item = null;
        if (item.State == WaiterState.Held && !item.IsLate && (IsFinishing || Random.Chance(0.7)))
        {
            Complete(item);
            return;
        }
        item.Release(hasFailed: Random.Chance(0.5));
        Over();
    }

    private void Take(PrimitiveKind kind, long until)
    {
        int millis = Random.Chance(0.3) ? (int)Random.Between(200, 2_000) : 0;
        long life = millis == 0 ? 0 : ItemWaiter.ReservationMillis(TimeSpan.FromMilliseconds(millis));
        _item = new SimTakeRequest(World, Client, this, kind, Name, new TakeTerms(QueuePart.Items, life, int.MaxValue, Random.Below(2)))
        {
            WaitDeadline = until,
            MaxHoldMicros = millis == 0 ? Instant.Never : millis * Instant.MicrosPerMilli,
            ReassignAfterMicros = life * Instant.MicrosPerMilli,
            WaitsIndefinitely = WaitsIndefinitely,
        };
        Wait(IsFinishing ? Instant.Never : Random.Below(2_000_000));
        Client.Enter(_item);
    }

    private void Complete(SimTakeRequest item)
    {
        _completing = item;
        Do(
            item.Kind,
            Name,
            (byte)QueueOperation.Complete,
            w =>
            {
                default(FenceMark).Write(w);
                w.Int64(item.Id);
                w.Int64(item.Token);
            },
            (Outcome outcome, AnswerCode code, ref ByteReader _) => Completed(item, outcome, code)
        );
    }

    private void Completed(SimTakeRequest item, Outcome outcome, AnswerCode code)
    {
        _completing = null;
        if (outcome == Outcome.Unknown)
            Work.Items.MayBeCompleted(item.Value);
        if (outcome == Outcome.Answered && code == AnswerCode.Done)
        {
            Work.Items.Completed(item.Value, item.Token);
            item.Forget();
            Client.Core.Waiters.Drop(item);
            return;
        }
        if (outcome == Outcome.Answered)
            Work.Items.Refused(item.Value, item.Holding!);
        item.Release(hasFailed: true);
    }

    private void Add(Action<bool> then)
    {
        long value = World.NextValue();
        Work.Items.Asked(value);
        Do(
            PrimitiveKind.WorkQueue,
            Name,
            (byte)QueueOperation.Add,
            w =>
            {
                default(FenceMark).Write(w);
                w.Byte((byte)QueuePart.Items);
                w.Int64(Random.Chance(0.3) && !IsFinishing ? 20 : 0);
                w.Sized(DataRows.Bytes(value));
            },
            (Outcome outcome, AnswerCode _, ref ByteReader _) =>
            {
                if (outcome == Outcome.Answered)
                    Work.Items.Added(value);
                if (outcome == Outcome.Never)
                    Work.Items.Never(value);
                then(outcome == Outcome.Answered);
            }
        );
    }

    private void AddToBoundedQueue()
    {
        long value = World.NextValue();
        Work.Items.Asked(value);
        _room = new SimCapacityRequest(World, Client, this, Name, Capacity, value)
        {
            IsUnrepeatable = true,
            WaitsIndefinitely = WaitsIndefinitely,
        };
        Wait(Random.Below(2_000_000));
        Client.Enter(_room);
    }
}
