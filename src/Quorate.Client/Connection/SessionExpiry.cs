using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Gives up a session as if it had timed out, for the tests of applications. It completes when the next session begins.</summary>
internal sealed class SessionExpiry : ConnectCall
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static Task RunAsync(PartitionSession session, CancellationToken cancellationToken)
    {
        var expiry = new SessionExpiry();
        session.Deliver(at =>
        {
            at.Core.LoseSession("a test forced the session to expire");
            at.Core.Connects.Add(expiry);
        });
        return expiry._done.Task.WaitAsync(cancellationToken);
    }

    protected internal override void OnServed() => _done.TrySetResult();

    /// <summary>The members end the session themselves when they serve again.</summary>
    protected internal override void OnUnavailable(string reason) => _done.TrySetResult();
}
