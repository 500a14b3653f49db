using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Reads, watches, and how long callers wait while no member answers.</summary>
internal sealed partial class ClientCore
{
    private readonly Dictionary<long, Question> _questions = [];
    private readonly LinkedList<Question> _asked = new(); // the same in the order of asking
    private readonly SortedDictionary<long, Place> _watches = [];
    private readonly LinkedList<Call> _impatient = [];
    private readonly Queue<long> _toAsk = [];
    private readonly List<Greeting> _greetings = [];
    private long _id, _silentSince;

    /// <summary>Asks. <see cref="Question.OnReply"/> or <see cref="Call.OnUnavailable"/> follows.</summary>
    public void Ask(Question question)
    {
        if (_closing)
        {
            question.OnUnavailable("");
            return;
        }
        (question.Id, question.IsSent) = (++_id, false);
        _questions.Add(question.Id, question);
        _asked.AddLast(question.Asked ??= new LinkedListNode<Question>(question));
        _toAsk.Enqueue(question.Id);
        Await(question);
    }

    /// <summary>Its answer is of no use any more.</summary>
    public void Forget(Question question)
    {
        if (!_questions.TryGetValue(question.Id, out var known) || known != question) return; // else it was another partition's
        _questions.Remove(question.Id);
        _asked.Remove(question.Asked!);
        AwaitNoMore(question);
    }

    /// <summary>Tells when a member serves this client.</summary>
    public void Await(Greeting greeting)
    {
        if (IsServed)
        {
            greeting.OnServed();
            return;
        }
        if (_closing)
        {
            greeting.OnUnavailable("");
            return;
        }
        _greetings.Add(greeting);
        Await((Call)greeting);
    }

    public void Forget(Greeting greeting)
    {
        if (_greetings.Remove(greeting)) AwaitNoMore(greeting);
    }

    private void Greet()
    {
        foreach (var greeting in _greetings)
        {
            AwaitNoMore(greeting);
            greeting.OnServed();
        }
        _greetings.Clear();
    }

    private bool HasQuestions => _toAsk.Count > 0;

    private void WatchFor(Place place)
    {
        place.Watch = ++_id;
        _watches.Add(place.Watch, place);
        _toAsk.Enqueue(place.Watch);
    }

    private void Unwatch(Place place)
    {
        if (_watches.Remove(place.Watch)) WriteUnwatch(place.Watch);
    }

    private void WriteUnwatch(long id)
    {
        if (_stage != Stage.Serving) return;
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Unwatch);
        w.Int64(id);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    /// <summary>Another member, or another connection: it knows of no question and no watch.</summary>
    private void AskAgain()
    {
        _toAsk.Clear();
        foreach (long id in _watches.Keys) _toAsk.Enqueue(id);
        foreach (var question in _asked) _toAsk.Enqueue(question.Id);
        FollowAgain();
    }

    /// <summary>What may not be asked again ends with its connection.</summary>
    private void EndBroken(string reason)
    {
#if MUTANTS
        if (Mutants.On(Mutant.MessageSaidTwice)) return;
#endif
        Question[] broken = [.. _asked.Where(static q => q.IsOnce && q.IsSent)];
        foreach (var question in broken)
        {
            Forget(question);
            question.OnBroken(reason);
        }
    }

    private void SendQuestions()
    {
        while (_toAsk.Count > 0 && HasRoom)
        {
            long id = _toAsk.Dequeue();
            if (_questions.TryGetValue(id, out var question) && IsOutdated(question)) EndUnavailable(question, "");
            else if (question is not null) Write(question);
            else if (_watches.TryGetValue(id, out var place)) Write(place);
            else SendFollow(id);
        }
    }

    private void Write(Place watched)
    {
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Watch);
        w.Int64(watched.Watch);
        w.Int64(_zxid);
        w.Byte((byte)watched.Kind);
        w.Sized(watched.Name);
        w.Sized(watched.Key);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private void Write(Question question)
    {
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Ask);
        w.Int64(question.Id);
        w.Int64(question.IsOfLog ? _zxid : 0);
        w.Bool(question.IsLinearizable);
        w.Byte((byte)question.Kind);
        w.Sized(question.Name);
        w.Byte(question.Operation);
        question.Write(w);
        question.IsSent = true;
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private bool HearReply(ref ByteReader r)
    {
        long id = r.Int64(), zxid = r.Int64();
        var code = (AnswerCode)r.Byte();
        if (r.Failed) return false;
        if (zxid > 0) See(_toldTo = zxid); // else it shows nothing of the log
        if (!_questions.Remove(id, out var question)) return HearPage(id, zxid, code, ref r);
        _asked.Remove(question.Asked!);
        AwaitNoMore(question);
        question.OnReply(code, ref r);
        return true;
    }

    private bool HearChange(ref ByteReader r)
    {
        long id = r.Int64(), zxid = r.Int64();
        bool exists = r.Bool();
        r.Int64(); // the row's version
        var value = r.Sized();
        if (r.Failed) return false;
        See(zxid);
        if (_watches.TryGetValue(id, out var place)) HearEntry(place, exists, value);
        return true;
    }

    /// <summary>A busy member is asked again; anything else is the answer.</summary>
    private void RefuseQuestion(long id, AnswerCode code, string reason)
    {
        if (code == AnswerCode.Busy) _toAsk.Enqueue(id);
        else if (_questions.TryGetValue(id, out var question))
        {
            Forget(question);
            var text = new ByteWriter();
            text.Text(reason);
            var rest = new ByteReader(text.Written);
            question.OnReply(code, ref rest);
        }
        else if (_watches.TryGetValue(id, out var place))
            End(place, code == AnswerCode.NotAllowed ? PlaceEnd.NotAllowed : PlaceEnd.Invalid, reason);
        else if (_follows.TryGetValue(id, out var follow) || _pages.TryGetValue(id, out follow)) End(follow, code, reason);
    }

    private void Await(Call call)
    {
        call.Begun = _now.Micros;
        if (!call.IsPatient) _impatient.AddLast(call.Impatient ??= new LinkedListNode<Call>(call));
    }

    private void AwaitNoMore(Call call)
    {
        if (call.Impatient is { List: not null } node) _impatient.Remove(node);
    }

    /// <summary>When the next caller has waited long enough: behind others, or while no member answers.</summary>
    private long NextEnd()
    {
        long next = Math.Min(_untils.Min is { } place ? place.Until : Instant.Never, Math.Min(NextLimit, NextRoute()));
        return _impatient.First is { } first ? Math.Min(next, UnavailableAt(first.Value)) : next;
    }

    private long UnavailableAt(Call call)
    {
        if (_silentSince == Instant.Never) return Instant.Never;
        return Math.Max(call.Begun, _silentSince) + _settings.SessionTimeoutMillis * Instant.MicrosPerMilli;
    }

    private void EndCalls()
    {
        EndLimited();
        while (_untils.Min is { } place && place.Until <= _now.Micros)
        {
            _untils.Remove(place);
            if (place.State == PlaceState.Waiting) End(place, PlaceEnd.Taken, "");
        }
        while (_impatient.First is { } first && UnavailableAt(first.Value) <= _now.Micros) EndUnavailable(first.Value, Trouble);
        PumpRoutes();
    }

    private void EndUnavailable(Call call, string reason)
    {
        if (call is Command command)
        {
            EndUnanswered(command, reason);
            return;
        }
        if (call is Place { IsOnce: true, Current.Number: not 0 } counted)
        {
            Leave(counted);
            counted.OnEnded(PlaceEnd.Lost, reason); // it may still take effect until the members have ended its session
            return;
        }
        if (call is Registration registration) Unregister(registration);
        if (call is Place place) Leave(place);
        else if (call is Question question) Forget(question);
        else if (call is Follow follow) Pause(follow);
        else if (call is Greeting greeting) Forget(greeting);
        call.OnUnavailable(reason);
    }

    /// <summary>Whoever waits for a member that lets this client in need not wait.</summary>
    private void EndWaiting(string reason)
    {
        EndRoutes(reason);
        foreach (var question in _asked.ToArray()) EndUnavailable(question, reason);
        foreach (var greeting in _greetings.ToArray()) EndUnavailable(greeting, reason);
        foreach (var follow in _follows.Values.ToArray()) EndUnavailable(follow, reason);
        foreach (var place in _places.ToArray())
            if (place.State is PlaceState.Joining or PlaceState.Waiting) EndUnavailable(place, reason);
        foreach (var registration in _registrations.ToArray())
            if (registration is { WasThere: false, IsLeaving: false }) EndUnavailable(registration, reason);
        while (_impatient.First is { } first) EndUnavailable(first.Value, reason);
        for (long number = _firstOpen; number < _nextNumber; number++)
            if (Slot(number) is { IsWanted: true, OutlastsRefusedLogin: false } sent) EndUnanswered(sent, reason);
        for (int left = _unsent.Count; left > 0; left--)
        {
            var command = _unsent.Dequeue();
            if (command is { IsWanted: true, OutlastsRefusedLogin: true }) _unsent.Enqueue(command);
            else if (command.IsWanted) EndUnanswered(command, reason);
        }
    }

    private void EndAllCalls()
    {
        EndRoutes("");
        foreach (var question in _asked.ToArray()) EndUnavailable(question, "");
        foreach (var greeting in _greetings.ToArray()) EndUnavailable(greeting, "");
        foreach (var follow in _follows.Values.ToArray()) EndUnavailable(follow, "");
        foreach (var place in _places.ToArray())
        {
            bool held = place.State == PlaceState.Held, waited = place.State is PlaceState.Joining or PlaceState.Waiting;
            Settle(place);
            Forget(place);
            if (held) place.OnLost();
            if (waited) place.OnEnded(PlaceEnd.Closed, "");
        }
    }
}
