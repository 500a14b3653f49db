using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Transactions of this client that span partitions (transactions.md §2): each partition prepares, the root decides, and each finishes.
/// Whatever this client does not bring to its end, the members do.
/// </summary>
internal sealed class SpreadTransactions(ConnectedClient client)
{
    /// <summary>After so many attempts that met others it takes the partitions one by one, and waits for its turn in each.</summary>
    private const int Attempts = 4;

    /// <summary>The number of transactions that one Settle command names. It stays well within the members' row budget.</summary>
    private const int MostSettled = 1_000;

    /// <summary>The members know a decision for longer than that (SpaceLimits.OutcomeMillis).</summary>
    private static readonly TimeSpan s_known = TimeSpan.FromMinutes(5);

    /// <summary>How long disposing waits for finishes. After that the members are about to take them over anyway.</summary>
    private static readonly TimeSpan s_drain = TimeSpan.FromSeconds(1);

    private readonly HashSet<Task> _finishing = [];
    private readonly Lock _gate = new();
    private readonly List<TransactionId> _over = [];
    private Task<long>? _session;
    private long _number, _newest;
    private bool _isSettling;

    /// <summary>Makes one attempt to commit.</summary>
    /// <param name="shares">Each of another partition.</param>
    /// <param name="name">By which somebody may ask for it; null: nobody will who has heard the answer.</param>
    /// <param name="generation">The generation of the cluster in which the work ran. No other one decides the transaction.</param>
    /// <param name="contention">What earlier attempts have met.</param>
    /// <param name="cancellationToken">The caller's.</param>
    /// <returns>Done, No if a row has changed since it was read, or Busy if the attempt failed for another passing reason.</returns>
    public async Task<AnswerCode> RunAsync(
        IReadOnlyList<TransactionShare> shares, TransactionName? name, int generation, Contention contention,
        CancellationToken cancellationToken)
    {
        var known = name ?? Next(await BeginAsync(cancellationToken).ConfigureAwait(false));
        var (id, ticket) = (known.Id, contention.Ticket);
        var inRoot = shares.FirstOrDefault(s => s.Client.IsRoot);
        TransactionShare[] others = [.. shares.Where(static s => !s.Client.IsRoot)];
        AnswerCode code;
        try
        {
            code = contention.Conflicts < Attempts ? await PrepareAllAsync(others, id, ticket, cancellationToken).ConfigureAwait(false)
                : await PrepareInTurnAsync(others, id, ticket, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            FinishAll(others, id, happens: false);
            throw;
        }
        if (code != AnswerCode.Done)
        {
            FinishAll(others, id, happens: false);
            return code;
        }
        var end = DecideAsync(inRoot, others, known, ticket, generation, isAsked: name is not null);
        Observe(end);
        return await Deadline.RunAsync(client.OperationTimeout, end.WaitAsync, () => throw Unknown(known), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// For a transaction that somebody will ask about. Its name is of now, however long ago this client heard of the root.
    /// </summary>
    public async Task<TransactionName> NameAsync()
    {
        Task<long> session;
        lock (_gate) session = _session = SayBeginAsync();
        return Next(await session.ConfigureAwait(false));
    }

    private TransactionName Next(long session) =>
        new(new(session, Interlocked.Increment(ref _number)), Interlocked.Read(ref _newest));

    /// <summary>The session with the root that decides: before it is known to the members nothing is prepared.</summary>
    private Task<long> BeginAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_session is null or { IsFaulted: true } or { IsCanceled: true }) _session = SayBeginAsync();
            return _session.WaitAsync(cancellationToken);
        }
    }

    private async Task<long> SayBeginAsync()
    {
        var call = AtRoot();
        await StartUndecidedAsync(call, TransactionOperation.Begin, "begin", default).ConfigureAwait(false);
        long session = new ByteReader(call.Bytes.Written).Int64();
        Heard(call);
        return session;
    }

    /// <summary>Sends a command that precedes the decision. If its answer is lost, the transaction has certainly not happened.</summary>
    private static async Task<bool> StartUndecidedAsync(
        DataCall call, TransactionOperation operation, string told, CancellationToken cancellationToken)
    {
        try
        {
            return await call.Start((DataOperation)operation, told, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateOutcomeUnknownException lost)
        {
            throw new QuorateUnavailableException(
                $"The transaction was not committed: the members did not answer its {told} request. Nothing was written; run it again.",
                lost);
        }
    }

    /// <summary>All that is decided from now on has a higher version.</summary>
    private void Heard(DataCall call)
    {
        lock (_gate) _newest = Math.Max(_newest, call.Version);
        call.Recycle();
    }

    private DataCall AtRoot()
    {
        var root = client.Own.Of(TransactionLog.Name);
        return root.Calls.Begin(new DataRows(root, PrimitiveKind.Transaction, TransactionLog.Name));
    }

    private static async Task<AnswerCode> PrepareAllAsync(
        TransactionShare[] shares, TransactionId id, long ticket, CancellationToken cancellationToken)
    {
        var preparing = shares.Select(s => PrepareAsync(s, id, ticket, waits: false, cancellationToken)).ToArray();
        var codes = await Task.WhenAll(preparing).ConfigureAwait(false);
        return codes.Contains(AnswerCode.No) ? AnswerCode.No : codes.Contains(AnswerCode.Busy) ? AnswerCode.Busy : AnswerCode.Done;
    }

    /// <summary>All who wait do so in one order, and so never for each other.</summary>
    private static async Task<AnswerCode> PrepareInTurnAsync(TransactionShare[] shares, TransactionId id, long ticket,
        CancellationToken cancellationToken)
    {
        foreach (var share in shares.OrderBy(static s => s.Partition))
        {
            var code = await PrepareAsync(share, id, ticket, waits: true, cancellationToken).ConfigureAwait(false);
            if (code != AnswerCode.Done) return code;
        }
        return AnswerCode.Done;
    }

    private static async Task<AnswerCode> PrepareAsync(
        TransactionShare share, TransactionId id, long ticket, bool waits, CancellationToken cancellationToken)
    {
        var call = share.Begin();
        id.Write(call.Arguments);
        call.Arguments.Bool(waits);
        share.Write(call.Arguments, ticket);
        bool isDone = await StartUndecidedAsync(call, TransactionOperation.Prepare, "prepare", cancellationToken).ConfigureAwait(false);
        var code = share.Judge(isDone, call.Bytes.Written);
        call.Recycle();
        return code;
    }

    /// <summary>Once it is asked for there is no way back: a caller who gives up does not hear how it ended.</summary>
    private async Task<AnswerCode> DecideAsync(
        TransactionShare? inRoot, TransactionShare[] others, TransactionName name, long ticket, int generation, bool isAsked)
    {
        var id = name.Id;
        AnswerCode code;
        try
        {
            code = await SayDecideAsync(inRoot, others, id, ticket, generation, isAsked).ConfigureAwait(false);
        }
        catch (QuorateOutcomeUnknownException)
        {
            code = await AskLostAsync(name, generation).ConfigureAwait(false);
        }
        catch
        {
            FinishAll(others, id, happens: false);
            throw;
        }
        FinishAll(others, id, code == AnswerCode.Done);
        return code;
    }

    private async Task<AnswerCode> SayDecideAsync(
        TransactionShare? inRoot, TransactionShare[] others, TransactionId id, long ticket, int generation, bool isAsked)
    {
        var call = AtRoot();
        (call.Generation, call.Timeout) = (generation, null);
        call.Parts = inRoot?.Parts;
        id.Write(call.Arguments);
        call.Arguments.Bool(isAsked);
        call.Arguments.Int32(others.Length);
        foreach (var share in others) call.Arguments.Int32(share.Partition);
        if (inRoot is null) call.Arguments.Int32(0);
        else inRoot.Write(call.Arguments, ticket);
        bool isDone = await call.Start((DataOperation)TransactionOperation.Decide, "decide", default).ConfigureAwait(false);
        bool isOver = !isDone && new ByteReader(call.Bytes.Written).Int32() < 0;
        var code = isOver || inRoot is null ? isDone ? AnswerCode.Done : AnswerCode.Busy : inRoot.Judge(isDone, call.Bytes.Written);
        Heard(call);
        if (isOver)
            lock (_gate) _session = null; // it may be another one by now
        return code;
    }

    /// <summary>The session was lost behind the question. No other one can decide any more, so the answer stays what it is.</summary>
    private async Task<AnswerCode> AskLostAsync(TransactionName name, int generation)
    {
        lock (_gate) _session = null;
        using var known = new CancellationTokenSource(s_known);
        try
        {
            return await AskAsync(name, generation, known.Token).ConfigureAwait(false) is not { } happens ? throw Unknown(name)
                : happens ? AnswerCode.Done : AnswerCode.Busy;
        }
        catch (Exception silent)
            when (silent is OperationCanceledException or QuorateClusterReplacedException or QuorateNotAllowedException)
        {
            throw Unknown(name, silent);
        }
    }

    private static QuorateOutcomeUnknownException Unknown(TransactionName name, Exception? cause = null) => new(
        $"the transaction {name} happened whole or not at all, and no member could say which. Ask GetOutcomeAsync before you repeat it",
        cause)
    {
        TransactionId = name.ToString(),
    };

    /// <summary>
    /// Whether it happened; null: it is too long ago. The answer is a decision: what is undecided never happens from then on.
    /// </summary>
    public async Task<bool?> AskAsync(TransactionName name, int generation, CancellationToken cancellationToken)
    {
        while (true)
        {
            var call = AtRoot();
            (call.Generation, call.Timeout) = (generation, null);
            name.Id.Write(call.Arguments);
            call.Arguments.Int64(name.Since);
            try
            {
                bool happens = await call.Start((DataOperation)TransactionOperation.Ask, "ask", cancellationToken).ConfigureAwait(false);
                bool isForgotten = !happens && new ByteReader(call.Bytes.Written).Bool();
                Heard(call);
                return isForgotten ? null : happens;
            }
            catch (QuorateOutcomeUnknownException)
            {
                // Whoever asks twice hears the same.
            }
        }
    }

    /// <summary>What its caller asks next in these partitions comes behind it.</summary>
    private void FinishAll(TransactionShare[] shares, TransactionId id, bool happens)
    {
        var finishing = Task.WhenAll(shares.Select(s => FinishAsync(s, id, happens)).ToArray());
        Observe(TrackAsync(finishing));
        if (happens) Observe(SettleAsync(finishing, id));
    }

    private async Task TrackAsync(Task finishing)
    {
        lock (_gate) _finishing.Add(finishing);
        try
        {
            await finishing.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) _finishing.Remove(finishing);
        }
    }

    /// <summary>
    /// Waits briefly for the finishes that are under way. Without this, a client that is disposed right after a commit would leave its
    /// rows locked until the members notice.
    /// </summary>
    public async Task DrainAsync()
    {
        Task all;
        lock (_gate) all = Task.WhenAll(_finishing);
        Observe(all);
        await all.WaitAsync(s_drain).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<bool> FinishAsync(TransactionShare share, TransactionId id, bool happens)
    {
        var call = share.Begin();
        call.Timeout = null;
        id.Write(call.Arguments);
        call.Arguments.Bool(happens);
        bool isDone = await call.Start((DataOperation)TransactionOperation.Finish, "finish", default).ConfigureAwait(false);
        call.Recycle();
        return isDone;
    }

    /// <summary>Everybody has finished: the root may forget it. Many are said at once while one word is under way.</summary>
    private async Task SettleAsync(Task<bool[]> finishing, TransactionId id)
    {
        if ((await finishing.ConfigureAwait(false)).Contains(false)) return; // members finish that one, and say so
        lock (_gate)
        {
            _over.Add(id);
            if (_isSettling) return;
            _isSettling = true;
        }
        try
        {
            while (TakeOver() is { Length: > 0 } over)
            {
                var call = AtRoot();
                call.Arguments.Int32(over.Length);
                foreach (var one in over) one.Write(call.Arguments);
                await call.Start((DataOperation)TransactionOperation.Settle, "settle", default).ConfigureAwait(false);
                call.Recycle();
            }
        }
        catch
        {
            lock (_gate) _isSettling = false;
            throw;
        }
    }

    private TransactionId[] TakeOver()
    {
        lock (_gate)
        {
            TransactionId[] over = [.. _over.Take(MostSettled)];
            _over.RemoveRange(0, over.Length);
            _isSettling = over.Length > 0;
            return over;
        }
    }

    /// <summary>Nobody waits for it. What fails here the members bring to its end (transactions.md §4).</summary>
    internal static void Observe(Task task) => task.ContinueWith(
        static failed => _ = failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
}
