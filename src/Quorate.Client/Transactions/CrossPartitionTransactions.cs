using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Coordinates this client's transactions that span partitions (transactions.md §2): each partition prepares, the root decides, and each
/// partition finishes. The members complete any transaction that the client abandons.
/// </summary>
internal sealed class CrossPartitionTransactions(ConnectedClient client)
{
    /// <summary>The number of transactions that one Settle command names. It stays well within the members' row budget.</summary>
    private const int MaxSettled = 1_000;

    /// <summary>How long to ask for a lost decision. The members keep it for longer (OutcomeMillis).</summary>
    private static readonly TimeSpan s_outcomeTimeout = TimeSpan.FromMinutes(5);

    /// <summary>How long disposing waits for finishes. After that the members are about to take them over anyway.</summary>
    private static readonly TimeSpan s_drain = TimeSpan.FromSeconds(1);

    private readonly HashSet<Task> _finishing = [];
    private readonly Lock _gate = new();
    private readonly List<TransactionId> _finished = [];
    private Task<long>? _session;
    private long _number;
    private long _newest;
    private bool _isSettling;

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
            FinishAll(others, id, commits: false);
            throw;
        }
        if (code != AnswerCode.Done)
        {
            FinishAll(others, id, commits: false);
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
        var call = BeginRootCall();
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

    private DataCall BeginRootCall()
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
            FinishAll(others, id, commits: false);
            throw;
        }
        FinishAll(others, id, code == AnswerCode.Done);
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
        var call = BeginRootCall();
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
            var call = BeginRootCall();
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

    /// <summary>Sends the outcome to the partitions. The caller's next requests there are ordered after it.</summary>
    private void FinishAll(TransactionShare[] shares, TransactionId id, bool commits)
    {
        var finishing = Task.WhenAll(shares.Select(s => FinishAsync(s, id, commits)).ToArray());
        Observe(TrackAsync(finishing));
        if (commits)
            Observe(SettleAsync(finishing, id));
    }

    private async Task TrackAsync(Task finishing)
    {
        lock (_gate)
            _finishing.Add(finishing);
        try
        {
            await finishing.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
                _finishing.Remove(finishing);
        }
    }

    /// <summary>
    /// Waits briefly for the finishes that are under way. Without this, a client that is disposed right after a commit would leave its
    /// rows locked until the members notice.
    /// </summary>
    public async Task DrainAsync()
    {
        Task all;
        lock (_gate)
            all = Task.WhenAll(_finishing);
        Observe(all);
        await all.WaitAsync(s_drain).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<bool> FinishAsync(TransactionShare share, TransactionId id, bool commits)
    {
        var call = share.Begin();
        call.Timeout = null;
        id.Write(call.Arguments);
        call.Arguments.Bool(commits);
        bool isDone = await call.Start((DataOperation)TransactionOperation.Finish, "finish", default).ConfigureAwait(false);
        call.Recycle();
        return isDone;
    }

    /// <summary>Lets the root forget a transaction that all partitions finished. Ids are batched while a request is in flight.</summary>
    private async Task SettleAsync(Task<bool[]> finishing, TransactionId id)
    {
        if ((await finishing.ConfigureAwait(false)).Contains(false))
            return; // the members finish and settle this one
        lock (_gate)
        {
            _finished.Add(id);
            if (_isSettling)
                return;
            _isSettling = true;
        }
        try
        {
            while (TakeFinished() is { Length: > 0 } over)
            {
                var call = BeginRootCall();
                call.Arguments.Int32(over.Length);
                foreach (var one in over)
                    one.Write(call.Arguments);
                await call.Start((DataOperation)TransactionOperation.Settle, "settle", default).ConfigureAwait(false);
                call.Recycle();
            }
        }
        catch
        {
            lock (_gate)
                _isSettling = false;
            throw;
        }
    }

    private TransactionId[] TakeFinished()
    {
        lock (_gate)
        {
            TransactionId[] over = [.. _finished.Take(MaxSettled)];
            _finished.RemoveRange(0, over.Length);
            _isSettling = over.Length > 0;
            return over;
        }
    }

    /// <summary>Observes the exception of a background task. The members complete whatever fails here (transactions.md §4).</summary>
    internal static void Observe(Task task) =>
        task.ContinueWith(
            static failed => _ = failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
}
