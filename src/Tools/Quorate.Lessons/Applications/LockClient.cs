using Quorate.Client.Core;
using Quorate.Lessons.Runs;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>
/// Acquires the lock, reads the balance, and writes a higher one. It can still write after it has lost the lock, like a process that was
/// paused between its last check of the lock and its write.
/// </summary>
internal sealed class LockClient(SimulatedCluster simulation, string name, LockService service, AccountStore store)
    : ClientParticipant(simulation, name)
{
    private Request? _request;
    private long _token;
    private int? _balance;

    public override IEnumerable<string> OwnActions => Verbs().Select(verb => $"{verb} {Name}");

    private bool IsHolder => _token != 0 && _request?.State == WaiterState.Held;

    protected override MemberState DescribeRunning()
    {
        var (role, tone) =
            IsPaused ? ("paused", Tone.Warning)
            : IsHolder ? ("holdsLock", Tone.Accent)
            : _token != 0 ? ("lostLock", Tone.Error)
            : _request is not null ? ("waitsForLock", Tone.Neutral)
            : ("client", Tone.Neutral);
        return new(role, tone, [("fencingToken", LockService.TextOf(_token)), ("read", _balance is null ? Field.None : $"{_balance}")], []);
    }

    public override void Crash()
    {
        base.Crash();
        Forget();
    }

    protected override void Run(string verb, Words words)
    {
        if (verb is "pause" or "resume")
            World.Apply(() => SetPaused(verb == "pause"));
        else
            Begin(CallFor(verb));
    }

    private string[] Verbs() =>
        IsPaused ? ["resume"]
        : IsBusy ? ["pause"]
        : _balance is not null ? ["deposit", "pause"]
        : IsHolder ? ["read-balance", "release", "pause"]
        : ["acquire", "pause"];

    private IEnumerable<Step> CallFor(string verb) =>
        verb switch
        {
            "acquire" => Acquire(),
            "release" => Release(),
            "read-balance" => Use(new AccountCall(this, _token, null)),
            _ => Use(new AccountCall(this, _token, _balance + AccountStore.Deposit)),
        };

    private void SetPaused(bool isPaused)
    {
        IsPaused = isPaused;
        Caller.WakeSoon();
    }

    private IEnumerable<Step> Acquire()
    {
        Forget();
        var request = _request = new Request(this) { WaitsIndefinitely = true };
        yield return Send(service, new MessageContent("Acquire", ""));
        Caller.CoreOf(0).Waiters.Enter(request);
        yield return () => request.Token != 0;
        yield return Receive(service, new MessageContent("Granted", $"#{LockService.TextOf(request.Token)}").AsReply());
        _token = request.Token;
    }

    private IEnumerable<Step> Release()
    {
        var request = _request!;
        yield return Send(service, new MessageContent("Release", ""));
        Caller.CoreOf(0).Waiters.Leave(request);
        Forget();
    }

    private IEnumerable<Step> Use(AccountCall call)
    {
        yield return new Transmission(World, store.Describe(call), () => (this, store)) { OnArrival = () => store.Serve(call) }.Poll;
        yield return () => call.IsAnswered;
        _balance = call.ReadBalance;
    }

    private void Forget() => (_request, _token, _balance) = (null, 0, null);

    /// <summary>The client's entry in the queue of the lock.</summary>
    private sealed class Request(LockClient client) : Waiter(PrimitiveKind.Lock, LockService.LockName)
    {
        protected internal override void OnGranted() { }

        protected internal override void OnLost() => client.Report("lockLost", Tone.Warning);

        protected internal override void OnEnded(WaitFailure end, string reason) => OnUnavailable($"{end} {reason}");

        protected internal override void OnUnavailable(string reason) =>
            throw new InvalidOperationException($"A wait for a lock ended although it has no timeout: {reason}");
    }
}
