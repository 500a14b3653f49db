using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Coordinates this client's transactions that span partitions (transactions.md §2): each partition prepares, the root decides, and each
/// partition finishes. The members complete any transaction that the client abandons.
/// </summary>
internal sealed class CrossPartitionTransactions(ConnectedClient client)
{
    /// <summary>How long to ask for a lost decision. The members keep it for longer (OutcomeMillis).</summary>
    private static readonly TimeSpan s_outcomeTimeout = TimeSpan.FromMinutes(5);

    private readonly TransactionFinisher _finisher = new(client);
    private readonly Lock _gate = new();
    private Task<long>? _session;
    private long _number;
    private long _newest;

    /// <summary>
    /// Makes one attempt to commit, with one share per partition and the id that the application requested, if any. Only the cluster
    /// generation in which the callback ran may decide. Returns Done, No if a row that was read has changed, or Busy for other conflicts.
    /// </summary>
    public async Task<AnswerCode> RunAsync(
        IReadOnlyList<TransactionShare> shares,
        TransactionName? name,
        int generation,
        Contention contention,
        CancellationToken cancellationToken
    )
    {
        contention.Renewals.OnAttempt(shares);
        var known = name ?? Next(await BeginAsync(cancellationToken).ConfigureAwait(false));
        var inRoot = shares.FirstOrDefault(s => s.Client.IsRoot);
        TransactionShare[] others = [.. shares.Where(static s => !s.Client.IsRoot)];
        var commit = CommitAsync(inRoot, others, known, generation, isAsked: name is not null, contention, cancellationToken);
        Observe(contention.Renewals.RenewAsync(commit, others, known.Id, client.Root));
        return await commit.ConfigureAwait(false);
    }

    private async Task<AnswerCode> CommitAsync(
        TransactionShare? inRoot,
        TransactionShare[] others,
        TransactionName known,
        int generation,
        bool isAsked,
        Contention contention,
        CancellationToken cancellationToken
    )
    {
        var id = known.Id;
        AnswerCode code;
        try
        {
            code = await PrepareAllAsync(others, id, contention, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            _finisher.FinishAll(others, id, commits: false);
            throw;
        }
        if (code != AnswerCode.Done)
        {
            _finisher.FinishAll(others, id, commits: false);
            return code;
        }
        var end = DecideAsync(inRoot, others, known, contention, generation, isAsked);
        Observe(end);
        return await Deadline
            .RunAsync(client.OperationTimeout, end.WaitAsync, () => throw Unknown(known), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Creates an id whose outcome can be queried later. It contacts the root, so that the id carries a current version.</summary>
    public async Task<TransactionName> NameAsync()
    {
        Task<long> session;
        lock (_gate)
            session = _session = SendBeginAsync();
        return Next(await session.ConfigureAwait(false));
    }

    private TransactionName Next(long session) => new(new(session, Interlocked.Increment(ref _number)), Interlocked.Read(ref _newest));

    /// <summary>Gets the root session that decides. The members must know it before anything is prepared.</summary>
    private Task<long> BeginAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_session is null or { IsFaulted: true } or { IsCanceled: true })
                _session = SendBeginAsync();
            return _session.WaitAsync(cancellationToken);
        }
    }

    private async Task<long> SendBeginAsync()
    {
        var call = BeginRootCall(client);
        await StartUndecidedAsync(call, TransactionOperation.Begin, "begin", default).ConfigureAwait(false);
        long session = new ByteReader(call.Bytes.Written).Int64();
        RecordVersion(call);
        return session;
    }

    /// <summary>Sends a command that precedes the decision. If its answer is lost, the transaction has certainly not happened.</summary>
    private static async Task<bool> StartUndecidedAsync(
        DataCall call,
        TransactionOperation operation,
        string verb,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await call.Start((DataOperation)operation, verb, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateOutcomeUnknownException lost)
        {
            throw new QuorateUnavailableException(
                $"The transaction was not committed: the members did not answer its {verb} request. Nothing was written; run it again.",
                lost
            );
        }
    }

    /// <summary>Records the root's version, which every later decision exceeds, and recycles the call.</summary>
    private void RecordVersion(DataCall call)
    {
        lock (_gate)
            _newest = Math.Max(_newest, call.Version);
        call.Recycle();
    }

    internal static DataCall BeginRootCall(ConnectedClient client)
    {
        var root = client.DefaultGroup.PartitionOf(TransactionLog.Name);
        return root.Calls.Begin(new DataRows(root, PrimitiveKind.Transaction, TransactionLog.Name));
    }

    private static Task<AnswerCode> PrepareAllAsync(
        TransactionShare[] shares,
        TransactionId id,
        Contention contention,
        CancellationToken cancellationToken
    )
    {
        int? largest =
            contention.Renewals.IsExpected && shares.Length > 1
                ? Enumerable.Range(0, shares.Length).MaxBy(i => shares[i].Arguments.Length)
                : null;
        return contention.Order.PrepareAsync(Array.ConvertAll(shares, static s => s.Partition), contention.Conflicts, SendAsync, largest);

        Task<AnswerCode> SendAsync(int index, bool waits)
        {
            var prepared = PrepareAsync(shares[index], id, contention.Ticket, waits, cancellationToken);
            contention.Renewals.OnPreparing(shares[index], id);
            return prepared;
        }
    }

    private static async Task<AnswerCode> PrepareAsync(
        TransactionShare share,
        TransactionId id,
        long ticket,
        bool waits,
        CancellationToken cancellationToken
    )
    {
        var call = share.Begin();
        id.Write(call.Arguments);
        call.Arguments.Bool(waits);
        share.Write(call.Arguments, ticket);
        bool isDone = await StartUndecidedAsync(call, TransactionOperation.Prepare, "prepare", cancellationToken).ConfigureAwait(false);
        var code = share.ReadResult(isDone, call.Bytes.Written);
        call.Recycle();
        return code;
    }

    /// <summary>Requests the decision, which cannot be withdrawn. A caller that cancels does not learn the outcome.</summary>
    private async Task<AnswerCode> DecideAsync(
        TransactionShare? inRoot,
        TransactionShare[] others,
        TransactionName name,
        Contention contention,
        int generation,
        bool isAsked
    )
    {
        var id = name.Id;
        AnswerCode code;
        try
        {
            code = await SendDecideAsync(inRoot, others, id, contention, generation, isAsked).ConfigureAwait(false);
        }
        catch (QuorateOutcomeUnknownException)
        {
            code = await QueryLostOutcomeAsync(name, generation).ConfigureAwait(false);
        }
        catch
        {
            _finisher.FinishAll(others, id, commits: false);
            throw;
        }
        _finisher.FinishAll(others, id, code == AnswerCode.Done);
        return code;
    }

    private async Task<AnswerCode> SendDecideAsync(
        TransactionShare? inRoot,
        TransactionShare[] others,
        TransactionId id,
        Contention contention,
        int generation,
        bool isAsked
    )
    {
        var call = BeginRootCall(client);
        call.Generation = generation;
        call.Timeout = null;
        call.Parts = inRoot?.Parts;
        id.Write(call.Arguments);
        call.Arguments.Bool(isAsked);
        call.Arguments.Int32(others.Length);
        foreach (var share in others)
            call.Arguments.Int32(share.Partition);
        if (inRoot is null)
            call.Arguments.Int32(0);
        else
            inRoot.Write(call.Arguments, contention.Ticket);
        bool isDone = await call.Start((DataOperation)TransactionOperation.Decide, "decide", default).ConfigureAwait(false);
        bool isOver = !isDone && new ByteReader(call.Bytes.Written).Int32() < 0;
        var code =
            isOver || inRoot is null
                ? isDone
                    ? AnswerCode.Done
                    : AnswerCode.Busy
                : inRoot.ReadResult(isDone, call.Bytes.Written);
        RecordVersion(call);
        if (!isOver)
            return code;
        contention.Renewals.OnAborted();
        lock (_gate)
            _session = null; // the client may have a new session by now
        return code;
    }

    /// <summary>Queries the outcome after the deciding session was lost. No other session can decide, so the answer is final.</summary>
    private async Task<AnswerCode> QueryLostOutcomeAsync(TransactionName name, int generation)
    {
        lock (_gate)
            _session = null;
        using var known = new CancellationTokenSource(s_outcomeTimeout);
        try
        {
            return await QueryOutcomeAsync(name, generation, known.Token).ConfigureAwait(false) is not { } commits ? throw Unknown(name)
                : commits ? AnswerCode.Done
                : AnswerCode.Busy;
        }
        catch (Exception silent)
            when (silent is OperationCanceledException or QuorateClusterReplacedException or QuorateNotAllowedException)
        {
            throw Unknown(name, silent);
        }
    }

    private static QuorateOutcomeUnknownException Unknown(TransactionName name, Exception? cause = null) =>
        new(
            $"The outcome of the transaction {name} is unknown: it took effect completely or not at all. "
                + "Call GetOutcomeAsync before you retry.",
            cause
        )
        {
            TransactionId = name.ToString(),
        };

    /// <summary>Returns whether the transaction committed, or null if that is no longer recorded. It aborts an undecided one.</summary>
    public async Task<bool?> QueryOutcomeAsync(TransactionName name, int generation, CancellationToken cancellationToken)
    {
        while (true)
        {
            var call = BeginRootCall(client);
            call.Generation = generation;
            call.Timeout = null;
            name.Id.Write(call.Arguments);
            call.Arguments.Int64(name.Since);
            try
            {
                bool commits = await call.Start((DataOperation)TransactionOperation.Ask, "ask", cancellationToken).ConfigureAwait(false);
                bool isForgotten = !commits && new ByteReader(call.Bytes.Written).Bool();
                RecordVersion(call);
                return isForgotten ? null : commits;
            }
            catch (QuorateOutcomeUnknownException)
            {
                // The request is idempotent, so repeat it.
            }
        }
    }

    /// <inheritdoc cref="TransactionFinisher.DrainAsync"/>
    public Task DrainAsync() => _finisher.DrainAsync();

    /// <summary>Observes the exception of a background task. The members complete whatever fails here (transactions.md §4).</summary>
    internal static void Observe(Task task) =>
        task.ContinueWith(
            static failed => _ = failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
}
