using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>The tokens of one lock with which operations have passed in one group, in ascending order.</summary>
internal sealed class PassedTokens(string group) : List<long>
{
    public byte[] Lock { get; } = System.Text.Encoding.UTF8.GetBytes(group);

    public long Highest => Count == 0 ? 0 : this[^1];
}

/// <summary>
/// Takes a lock of the root, marks its fence in every partition (keys.md §6), and then uses random keys with its own token and with
/// earlier ones. It checks FenceEverywhere (keys.md §2) and RightfulHolderPasses (primitives.md §4).
/// </summary>
internal sealed class KeyFenceUser(KeyRouter router, PassedTokens passed, KeyStats stats)
{
    private static readonly byte[] s_map = "guarded"u8.ToArray();

    private readonly ScriptedCaller _caller = router.Caller;
    private CallResult? _grant;
    private long _token,
        _session;

    /// <summary>Gets the token of the current grant if all partitions have marked it, and otherwise 0.</summary>
    public long MarkedToken { get; private set; }

    /// <summary>Gets the answer to the last <see cref="Use"/>.</summary>
    public AnswerCode? LastAnswer { get; private set; }

    private bool IsHeld =>
        _grant is not null
        && _caller.CoreOf(0) is var root
        && root.SessionId == _session
        && root.LostAt != Instant.Never
        && _caller.Now.Micros < root.LostAt;

    public IEnumerable<Step> Act(Prng random)
    {
        foreach (var step in Acquire())
            yield return step;
        for (long left = random.Between(1, 4); left > 0; left--)
        {
            long token =
                MarkedToken != 0 && random.Chance(0.7) ? MarkedToken
                : passed.Count > 0 ? passed[^(1 + (int)random.Below(Math.Min(passed.Count, 3)))]
                : 0;
            if (token == 0)
                continue;
            foreach (var step in Use((int)random.Below(KeyedRows.Keys.Length), token, random.Chance(0.5)))
                yield return step;
        }
        foreach (var step in Release())
            yield return step;
    }

    /// <summary>Tries once to take the lock and to mark its fence.</summary>
    public IEnumerable<Step> Acquire()
    {
        var grant = _caller.TryLock(0, passed.Lock);
        yield return grant.IsOver;
        if (!grant.IsDone)
            yield break;
        long token = new ByteReader(grant.Rest).Int64();
        (_grant, _token, _session) = (grant, token, _caller.CoreOf(0).SessionId);
        var marks = router
            .Partitions.Select(p => _caller.Do(p, PrimitiveKind.Map, s_map, (byte)DataOperation.Mark, w => Write(w, token)))
            .ToList();
        yield return ScriptedCaller.All(marks);
        foreach (var mark in marks)
            CheckHolder(mark, token);
        if (marks.TrueForAll(static mark => mark.IsDone))
            MarkedToken = token;
    }

    public IEnumerable<Step> Release()
    {
        var (grant, isSameSession) = (_grant, _caller.CoreOf(0).SessionId == _session);
        (_grant, MarkedToken) = (null, 0);
        if (grant is not null && isSameSession)
            yield return _caller.Unlock(0, passed.Lock, grant).IsOver;
    }

    /// <summary>Reads or writes one key with a token that has been marked.</summary>
    public IEnumerable<Step> Use(int row, long token, bool writes)
    {
        long highest = passed.Highest;
        int partition = router.PartitionOf(row);
        void WriteArguments(ByteWriter w)
        {
            Write(w, token);
            if (writes)
                new DataChange { Action = DataAction.Set, Key = KeyedRows.Keys[row] }.WriteAsList(w);
            else
                w.Sized(KeyedRows.Keys[row]);
        }
        var result = writes
            ? _caller.Do(partition, PrimitiveKind.Map, s_map, (byte)DataOperation.Change, WriteArguments)
            : _caller.Ask(partition, PrimitiveKind.Map, s_map, (byte)DataOperation.Get, WriteArguments);
        yield return result.IsOver;
        CheckHolder(result, token);
        LastAnswer = result.Code == AnswerCode.No ? AnswerCode.Done : result.Code;
        if (LastAnswer == AnswerCode.Fenced && token < highest)
            stats.StaleTokensRefused++;
        if (LastAnswer != AnswerCode.Done)
            yield break;
        if (token < highest)
            throw new BreachException("FenceEverywhere", $"token 0x{token:x} passed in partition {partition} after token 0x{highest:x}");
        if (token > passed.Highest)
            passed.Add(token);
    }

    private void Write(ByteWriter into, long token) =>
        new FenceMark
        {
            Kind = PrimitiveKind.Lock,
            Name = passed.Lock,
            Token = token,
        }.Write(into);

    private void CheckHolder(CallResult result, long token)
    {
        if (result.Code is AnswerCode.Fenced or AnswerCode.Invalid && token == _token && IsHeld)
            throw new BreachException("RightfulHolderPasses", $"token 0x{token:x} is held and was answered {result}");
    }
}
