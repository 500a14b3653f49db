namespace Quorate.Client.Core;

/// <summary>Holds the calls that wait until a member serves the client.</summary>
internal sealed class ConnectCalls(SessionChannel channel, CallTimeouts timeouts)
{
    private readonly List<ConnectCall> _calls = [];

    public int Count => _calls.Count;

    public void Add(ConnectCall call)
    {
        if (channel.IsServed)
            call.OnServed();
        else if (channel.IsClosed)
            call.OnUnavailable("");
        else
        {
            _calls.Add(call);
            timeouts.Start(call);
        }
    }

    /// <summary>Ends a call without a callback.</summary>
    public void Cancel(ConnectCall call)
    {
        if (_calls.Remove(call))
            timeouts.Stop(call);
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear() => _calls.Clear();

    public void CompleteAll()
    {
        foreach (var call in _calls)
        {
            timeouts.Stop(call);
            call.OnServed();
        }
        _calls.Clear();
    }

    public void Fail(ConnectCall call, string reason)
    {
        Cancel(call);
        call.OnUnavailable(reason);
    }

    public void FailAll(string reason)
    {
        foreach (var call in _calls.ToArray())
            Fail(call, reason);
    }
}
