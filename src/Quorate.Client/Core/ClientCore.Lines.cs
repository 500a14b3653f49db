using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Places in lines: joining, hearing of the grant, leaving (primitives.md §3).</summary>
internal sealed partial class ClientCore
{
    private readonly SortedSet<Place> _places = new(Comparer<Place>.Create((a, b) => a.Order.CompareTo(b.Order)));
    private readonly SortedSet<Place> _untils = new(Comparer<Place>.Create(
        (a, b) => a.Until != b.Until ? a.Until.CompareTo(b.Until) : a.Order.CompareTo(b.Order)));

    private long _order;

    /// <summary>Joins a line. <see cref="Place.OnGranted"/> or <see cref="Place.OnEnded"/> follows.</summary>
    public void Enter(Place place)
    {
        if (_closing)
        {
            place.OnEnded(PlaceEnd.Closed, "");
            return;
        }
        place.Order = ++_order;
        _places.Add(place);
        Await(place);
        if (place.Until is > 0 and < Instant.Never) _untils.Add(place);
        SendJoin(place);
    }

    /// <summary>
    /// Gives up the place or gives back what is held. It needs nothing of its caller but this: when no member can be reached it goes on
    /// until one knows, or the session is over.
    /// </summary>
    public void Leave(Place place)
    {
        if (place.State is PlaceState.Out or PlaceState.Leaving) return;
        bool wasSent = place.Current is not { Number: 0 };
        long number = place.Number;
        Mutants.Swap(Mutant.LeavesOnlyWhatWasAnswered, ref wasSent, place.State != PlaceState.Joining);
        Settle(place);
        if (!wasSent)
        {
            Forget(place);
            return;
        }
        place.State = PlaceState.Leaving;
        Send(place.Current = new LeaveCommand(this, place, number));
    }

    /// <summary>
    /// Gives up a place whose fence is over, in such a way that its caller learns whether the join had an effect. One whose join is
    /// unanswered is given up when the answer says that it waits.
    /// </summary>
    public void Withdraw(Place place)
    {
        if (place.State == PlaceState.Waiting) Leave(place);
        else if (place is { State: PlaceState.Joining, Current.Number: 0 }) End(place, PlaceEnd.Fenced, "");
    }

    private void SendJoin(Place place)
    {
        place.State = PlaceState.Joining;
        place.Token = 0;
        Send(place.Current = new JoinCommand(this, place));
    }

    /// <summary>Nothing more to wait for: no time to wait runs, and no watch.</summary>
    private void Settle(Place place)
    {
        AwaitNoMore(place);
        _untils.Remove(place);
        _limited.Remove(place);
        Unwatch(place);
    }

    /// <summary>It is in no line any more.</summary>
    private void Forget(Place place)
    {
        bool left = place.State == PlaceState.Leaving;
        _places.Remove(place);
        _limited.Remove(place);
        place.State = PlaceState.Out;
        place.Current = null;
        if (left) place.OnLeft();
    }

    private void End(Place place, PlaceEnd end, string reason)
    {
        Settle(place);
        if (place.State == PlaceState.Joining) Forget(place);
        else Leave(place);
        place.OnEnded(end, reason);
    }

    private void Grant(Place place, long token)
    {
        Settle(place);
        place.State = PlaceState.Held;
        place.Token = token;
        LimitGranted(place);
        place.OnGranted();
    }

    private void HearJoined(Place place, AnswerCode code, ref ByteReader r)
    {
        switch (code)
        {
            case AnswerCode.Done:
                long token = r.Int64();
                place.Key = r.Sized().ToArray();
                if (token > 0)
                {
                    place.ReadEntry(token, ref r);
                    Grant(place, token);
                    break;
                }
                place.State = PlaceState.Waiting;
                if (place.Until <= _now.Micros) End(place, PlaceEnd.Taken, "");
                else if (place.IsFenceOver) Leave(place);
                else WatchFor(place);
                break;
            case AnswerCode.No: End(place, PlaceEnd.Taken, ""); break;
            case AnswerCode.NoRoom: End(place, PlaceEnd.NoRoom, r.Text()); break;
            case AnswerCode.Locked: End(place, PlaceEnd.Unavailable, r.Text()); break;
            case AnswerCode.Fenced: End(place, PlaceEnd.Fenced, ""); break;
            case AnswerCode.NotAllowed: End(place, PlaceEnd.NotAllowed, r.Text()); break;
            default: End(place, PlaceEnd.Invalid, r.Text()); break;
        }
    }

    /// <summary>The row of a waiting entry, as it is now.</summary>
    private void HearEntry(Place place, bool exists, ReadOnlySpan<byte> value)
    {
        if (!exists)
        {
            // Somebody took the entry out of the line. Its caller still wants the lock.
            Unwatch(place);
            SendJoin(place);
            return;
        }
        var r = new ByteReader(value);
        long token = r.Int64();
        if (token == 0) return;
        place.ReadEntry(token, ref r);
        Grant(place, token);
    }

    /// <summary>The session is lost: what was held is told so, who waits begins anew in the next one.</summary>
    private void LosePlaces()
    {
        foreach (var place in _places.ToArray())
        {
            Unwatch(place);
            if (place.State == PlaceState.Held)
            {
                Forget(place);
                place.OnLost();
            }
            else if (place.State == PlaceState.Leaving) Forget(place);
            else if (place.Current is not { Number: 0 }) JoinAnew(place);
        }
    }

    private void JoinAnew(Place place)
    {
        bool isOnce = place.IsOnce;
        Mutants.Swap(Mutant.BarrierEnteredAgain, ref isOnce, false);
        if (!isOnce)
        {
            SendJoin(place);
            return;
        }
        Settle(place);
        Forget(place);
        place.OnEnded(PlaceEnd.Lost, "");
    }

    private sealed class JoinCommand(ClientCore core, Place place) : Command(place.Kind, place.Name, place.Joining)
    {
        internal override bool IsWanted => place.Current == this;

        protected internal override bool IsFenceOver => place.IsFenceOver;

        internal override void Write(ByteWriter into)
        {
            (place.Number, place.SentAt) = (Number, core._now.Micros);
            place.WriteJoining(into, core._settings.Name);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (IsWanted) core.HearJoined(place, code, ref rest);
        }
    }

    private sealed class LeaveCommand(ClientCore core, Place place, long number)
        : Command(place.Kind, place.Name, (byte)LineOperation.Leave)
    {
        internal override bool IsWanted => place.Current == this;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => place.WriteLeaving(into, number);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted) return;
            place.ReadLeft(code, ref rest);
            core.Forget(place);
        }
    }
}
