using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Starts this client's commits that span partitions (transactions.md §2), and holds what they share: the registration with the root, and
/// the work that continues after their callers have returned.
/// </summary>
internal sealed class CrossPartitionTransactions(ConnectedClient client)
{
    private readonly Decider _decider = new();
    private Task<CommitReply>? _begin;

    /// <summary>Gets the lock for the decider and for all attempts, which change it.</summary>
    public Lock Gate { get; } = new();

    public TransactionFinisher Finisher { get; } = new(client);

    /// <summary>
    /// Makes one attempt to commit, with one share per partition and the id that the application requested, if any. Only the cluster
    /// generation in which the callback ran may decide. Returns Done, No if a row that was read has changed, or Busy for other conflicts.
    /// </summary>
    public Task<AnswerCode> RunAsync(
        IReadOnlyList<TransactionShare> shares,
        TransactionName? name,
        int generation,
        Contention contention,
        CancellationToken cancellationToken
    )
    {
        (int, int)[] sizes = [.. shares.Select(static share => (share.Partition, share.Arguments.Length))];
        CommitAttempt attempt;
        lock (Gate)
            attempt = new(_decider, contention.Order, contention.Renewals, sizes, contention.Conflicts, name);
        return new ConnectedCommit(client, attempt, shares, contention.Ticket, generation).RunAsync(cancellationToken);
    }

    /// <summary>Creates an id whose outcome can be queried later. It contacts the root, so that the id carries a current version.</summary>
    public async Task<TransactionName> NameAsync()
    {
        Task<CommitReply> begin;
        lock (Gate)
            begin = _begin = SendBeginAsync();
        var reply = await begin.ConfigureAwait(false);
        lock (Gate)
            return _decider.Register(reply);
    }

    /// <summary>Registers with the root. Concurrent attempts share one request.</summary>
    public Task<CommitReply> BeginAsync(CancellationToken cancellationToken)
    {
        lock (Gate)
        {
            if (_begin is not { IsCompleted: false })
                _begin = SendBeginAsync();
            return _begin.WaitAsync(cancellationToken);
        }
    }

    private async Task<CommitReply> SendBeginAsync()
    {
        var call = BeginRootCall(client);
        try
        {
            return TakeReply(call, await Start(call, TransactionOperation.Begin, default).ConfigureAwait(false));
        }
        catch (QuorateOutcomeUnknownException lost)
        {
            throw Undecided("begin", lost);
        }
    }

    /// <summary>Returns whether the transaction committed, or null if that is no longer recorded. It aborts an undecided one.</summary>
    public async Task<bool?> QueryOutcomeAsync(TransactionName name, CancellationToken cancellationToken)
    {
        while (true)
        {
            var call = NewOutcomeCall(generation: 0);
            name.Id.Write(call.Arguments);
            call.Arguments.Int64(name.Since);
            try
            {
                var reply = TakeReply(call, await Start(call, TransactionOperation.Ask, cancellationToken).ConfigureAwait(false));
                lock (Gate)
                    _decider.OnVersion(reply.Version);
                return reply.Outcome;
            }
            catch (QuorateOutcomeUnknownException)
            {
                // The request is idempotent, so repeat it.
            }
        }
    }

    /// <summary>Creates a call that decides or queries an outcome. The operation timeout does not end it.</summary>
    public DataCall NewOutcomeCall(int generation)
    {
        var call = BeginRootCall(client);
        call.Generation = generation;
        call.Timeout = null;
        return call;
    }

    internal static DataCall BeginRootCall(ConnectedClient client)
    {
        var root = client.DefaultGroup.PartitionOf(TransactionLog.Name);
        return root.Calls.Begin(new DataRows(root, PrimitiveKind.Transaction, TransactionLog.Name));
    }

    internal static ValueTask<bool> Start(DataCall call, TransactionOperation operation, CancellationToken cancellationToken)
    {
        string verb = operation switch
        {
            TransactionOperation.Begin => "begin",
            TransactionOperation.Prepare => "prepare",
            TransactionOperation.Renew => "renew",
            TransactionOperation.Decide => "decide",
            TransactionOperation.Ask => "ask",
            TransactionOperation.Finish => "finish",
            _ => throw new ArgumentOutOfRangeException(nameof(operation)),
        };
        return call.Start((DataOperation)operation, verb, cancellationToken);
    }

    /// <summary>Copies the answer of a call, and recycles the call.</summary>
    internal static CommitReply TakeReply(DataCall call, bool isDone) =>
        new(isDone ? CommitReplyKind.Done : CommitReplyKind.No, call.Bytes.Written.ToArray(), call.EndWithVersion());

    /// <summary>Creates the error for an answer that was lost before the decision, when nothing can have been written.</summary>
    internal static QuorateUnavailableException Undecided(string verb, Exception lost) =>
        new($"The transaction was not committed: the members did not answer its {verb} request. Nothing was written; run it again.", lost);

    /// <inheritdoc cref="TransactionFinisher.DrainAsync"/>
    public Task DrainAsync() => Finisher.DrainAsync();

    /// <summary>Observes the exception of a background task. The members complete whatever fails here (transactions.md §4).</summary>
    internal static void Observe(Task task) =>
        task.ContinueWith(
            static failed => _ = failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
}
