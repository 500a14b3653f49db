using System.Globalization;
using System.Text;
using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>
/// A caller that adds, repeats, takes, fails and removes items with ordering keys, and retries dead letters. The policy of the second queue
/// changes. Both queues are drained at the end.
/// </summary>
internal sealed class OrderedQueueUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    public static readonly byte[][] Names = ["ordered:strict"u8.ToArray(), "ordered:changing"u8.ToArray()];

    private OrderedTake? _take;
    private int _drained;
    private bool _hasLevel;

    protected override bool HasFinished => _drained == Names.Length;

    public override void Vanish() => _take?.Forget();

    protected override void Ask()
    {
        if (!_hasLevel)
        {
            BeginLevel();
            return;
        }
        int queue = (int)Random.Below(Names.Length);
        switch (Random.Below(100))
        {
            case < 30:
                long delay = Random.Chance(0.25) ? Random.Between(100, 600) : 0;
                var item = new OrderedItem(World.NextValue(), queue, (int)Random.Below(OrderChecker.Keys), delay, World.Schedule.NowMicros);
                Work.Order.Asked(item);
                Add(item);
                break;
            case < 38 when (Random.Chance(0.5) ? Work.Order.Newest : Work.Order.Latest) is { } repeated:
                Add(repeated);
                break;
            case < 45 when Work.Order.Latest is { } delivered:
                Remove(delivered, QueueOperation.Remove, w =>
                {
                    w.Byte((byte)QueuePart.Items);
                    w.Int64(delivered.Id);
                });
                break;
            case < 50:
                bool continues = Random.Chance(0.6);
                Send(1, QueueOperation.SetPolicy, w => w.Bool(continues), static (_, _) => { });
                break;
            case < 62:
                RetryDeadLetter(queue, otherwise: static () => { });
                break;
            default:
                Take(queue, Instant.Never);
                break;
        }
    }

    /// <summary>Counts the items first, because one of them can still become a dead letter.</summary>
    protected override void SendFinalRequest() =>
        Look(
            PrimitiveKind.WorkQueue,
            Names[_drained],
            (byte)QueueOperation.Count,
            Unfenced(static w => w.Byte((byte)QueuePart.Items)),
            Counted
        );

    /// <summary>Stops waiting, or completes or releases the item.</summary>
    protected override void OnTimeout()
    {
        if (_take is not { } take)
            return;
        _take = null;
        if (take.State != WaiterState.Held || take.IsLate || (!IsFinishing && Random.Chance(0.35)))
        {
            take.Release(hasFailed: Random.Chance(0.8));
            Over();
            return;
        }
        take.Forget();
        Remove(
            take.Item!,
            QueueOperation.Complete,
            w =>
            {
                w.Int64(take.Id);
                w.Int64(take.Token);
            },
            () => take.Release(hasFailed: true)
        );
    }

    private static Action<ByteWriter> Unfenced(Action<ByteWriter> arguments) =>
        w =>
        {
            default(FenceMark).Write(w);
            arguments(w);
        };

    /// <summary>Until one command has used the level of ordering keys, they are refused whenever a member is unreachable.</summary>
    private void BeginLevel() =>
        Send(
            0,
            QueueOperation.SetPolicy,
            static w => w.Bool(false),
            (outcome, code) => _hasLevel = (outcome, code) == (Outcome.Answered, AnswerCode.Done)
        ).MayBeInvalid = true;

    private void Counted(Outcome outcome, AnswerCode code, ref ByteReader rest)
    {
        if (outcome != Outcome.Answered)
            return;
        bool isEmpty = rest.Int64() == 0;
        RetryDeadLetter(_drained, otherwise: () =>
        {
            if (isEmpty)
                ForgetIds();
            else
                Take(_drained, Client.Now.Micros + 300_000); // another client may hold the last item
        });
    }

    private void ForgetIds()
    {
        Work.Order.MayHaveForgotten = true;
        var command = Send(
            _drained,
            QueueOperation.Forget,
            static _ => { },
            (outcome, _) => _drained += outcome == Outcome.Answered ? 1 : 0
        );
        command.MayBeInvalid = !_hasLevel; // then no queue has ids
    }

    private CallbackCommand Send(int queue, QueueOperation operation, Action<ByteWriter> arguments, Action<Outcome, AnswerCode> then) =>
        Do(
            PrimitiveKind.WorkQueue,
            Names[queue],
            (byte)operation,
            Unfenced(arguments),
            (Outcome outcome, AnswerCode code, ref ByteReader _) => then(outcome, code)
        );

    private void Add(OrderedItem item) =>
        Do(
            PrimitiveKind.WorkQueue,
            Names[item.Queue],
            (byte)QueueOperation.AddTagged,
            Unfenced(w =>
            {
                new ItemTags
                {
                    OrderingKey = [(byte)('a' + item.Key)],
                    DeduplicationId = Encoding.UTF8.GetBytes(item.Value.ToString(CultureInfo.InvariantCulture)),
                    WindowMillis = ItemTags.MaxWindowMillis,
                }.Write(w);
                w.Int64(item.DelayMillis);
                w.Sized(DataRows.Bytes(item.Value));
            }),
            (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
            {
                if (outcome != Outcome.Answered || code != AnswerCode.Done)
                    return;
                Work.Order.Identified(item, rest.Int64());
                Work.Stats.Duplicates += rest.Bool() ? 0 : 1;
            }
        );

    private void Remove(OrderedItem item, QueueOperation operation, Action<ByteWriter> arguments, Action? then = null)
    {
        item.Removals++;
        Send(item.Queue, operation, arguments, (outcome, code) =>
        {
            if (outcome == Outcome.Never || (outcome == Outcome.Answered && code != AnswerCode.Done))
                item.Removals--;
            then?.Invoke();
        });
    }

    private void RetryDeadLetter(int queue, Action otherwise) =>
        Look(
            PrimitiveKind.WorkQueue,
            Names[queue],
            (byte)QueueOperation.List,
            Unfenced(static w =>
            {
                w.Byte((byte)QueuePart.DeadLetters);
                w.Int64(0);
            }),
            (Outcome outcome, AnswerCode _, ref ByteReader rest) =>
            {
                if (outcome != Outcome.Answered)
                    return;
                long id = rest.Int32() == 0 ? 0 : ListedItem.Read(ref rest).Id;
                if (id == 0)
                    otherwise();
                else
                    Send(
                        queue,
                        QueueOperation.Requeue,
                        w => w.Int64(id),
                        (sent, code) => Work.Stats.Revived += (sent, code) == (Outcome.Answered, AnswerCode.Done) ? 1 : 0
                    );
            }
        );

    private void Take(int queue, long until)
    {
        int millis = Random.Chance(0.3) ? (int)Random.Between(200, 2_000) : 0;
        long life = millis == 0 ? 0 : ItemWaiter.ReservationMillis(TimeSpan.FromMilliseconds(millis));
        int attempts = IsFinishing ? int.MaxValue : 1 + (int)Random.Below(2);
        _take = new OrderedTake(
            World,
            Client,
            Names[queue],
            new TakeTerms(QueuePart.Items, life, attempts, Random.Below(2)),
            Granted,
            Ended
        )
        {
            WaitDeadline = until,
            MaxHoldMicros = millis == 0 ? Instant.Never : millis * Instant.MicrosPerMilli,
            ReassignAfterMicros = life * Instant.MicrosPerMilli,
            WaitsIndefinitely = WaitsIndefinitely,
        };
        Wait(IsFinishing ? Instant.Never : Random.Below(300_000));
        Client.Enter(_take);
    }

    private void Granted(OrderedTake take)
    {
        if (take != _take)
            return;
        if (take.IsLate)
            OnTimeout(); // its reservation may be nearly over
        else
            Wait(IsFinishing ? Random.Below(2_000) : Random.Below(Random.Chance(0.1) ? World.Plan.LongestRest : 150_000));
    }

    private void Ended(OrderedTake take)
    {
        if (take != _take)
            return;
        _take = null;
        Over();
    }
}
