using Microsoft.Extensions.Logging;
using Quorate.Client.Core;

namespace Quorate.Client.Shell;

/// <summary>The client over real sockets.</summary>
internal sealed partial class ConnectedClient : QuorateClient
{
    private readonly QuorateClientOptions _options;
    private readonly ILogger? _log;

    public ConnectedClient(QuorateClientOptions options)
    {
        _options = options;
        Values = new ValueFormat(options.Serializer ?? new JsonValues(options.Json));
        _log = options.LoggerFactory?.CreateLogger(TelemetryName);
        Thread = Begin(options.ConnectionString.Split(','), partition: 0);
        Own = new ConnectedGroup(this);
        Transactions = new SpreadTransactions(this);
    }

    /// <summary>The root's.</summary>
    public ClientThread Thread { get; }

    public SpreadTransactions Transactions { get; }

    public ReservationGate Reservations { get; } = new();

    public ValueFormat Values { get; }

    public ReadConsistency Reads => _options.Reads;

    public override async Task ConnectAsync(CancellationToken cancellationToken = default)
    {
        var greeting = new ServedCall(Own.Of(Name)) { IsPatient = cancellationToken.CanBeCanceled };
        await greeting.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask DisposeAsync()
    {
        await Transactions.DrainAsync().ConfigureAwait(false);
        _isClosed = true;
        Thread.TryPost(static root => root.Core.Close());
        await ClosePartitionsAsync().ConfigureAwait(false);
        await Thread.Ended.ConfigureAwait(false);
        if (Member is not null) await Member.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>What was registered is not there any more, though nobody took it back.</summary>
    public void EntryLost(string text) => ((INotes)Thread).Note(NoteKind.ClientLost, 2, text);

    public void Forgot(string text) => ((INotes)Thread).Note(NoteKind.ClientForgot, 2, text);

    public static Exception Broken(Exception failure) =>
        new QuorateException("this client stopped by a fault of its own: please report it, and make a new one", failure);

    public Exception Closed() => Thread.Failure is { } failure ? Broken(failure)
        : new ObjectDisposedException(nameof(QuorateClient), "this client was disposed: an application keeps one until its end");

    /// <summary>Why a call ends without an answer.</summary>
    public Exception Unavailable(string reason)
    {
        if (Thread.Core.IsClosed) return Closed();
        if (Thread.Core.Denied is { Length: > 0 } denied) return new QuorateNotAllowedException(denied);
        string tried = _options.ConnectionString.Replace(",", ", ", StringComparison.Ordinal);
        string last = reason.Length > 0 ? reason : "no answer";
        return new QuorateUnavailableException(
            $"no member answered for {Timeout} s; tried {tried}. Last: {last}. " +
            "Check the addresses, and that a majority of the members runs");
    }
}

/// <summary>Waits until a member serves the client.</summary>
internal sealed class ServedCall(PartitionClient client) : Greeting
{
    private readonly TaskCompletionSource _served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClientThread? _at;

    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!client.TryPost(this, Begin)) _served.TrySetException(client.Closed());
        using var cancelling = cancellationToken.UnsafeRegister(
            static (call, cancelled) => ((ServedCall)call!)._served.TrySetCanceled(cancelled), this);
        await _served.Task.ConfigureAwait(false);
    }

    protected internal override void OnServed() => _served.TrySetResult();

    protected internal override void OnUnavailable(string reason)
    {
        if (client.TryRepost(_at, this, Begin)) _at = null;
        else _served.TrySetException(client.Unavailable(null, reason));
    }

    private void Begin(ClientThread at)
    {
        _at = at;
        at.Core.Await(this);
    }
}
