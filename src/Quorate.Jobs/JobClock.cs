using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>The time by which an instance schedules.</summary>
/// <param name="IsConfirmed">Whether several clocks show this time, and outnumber those that show any other.</param>
/// <param name="ClusterTime">The time of the cluster, if it could be read.</param>
internal readonly record struct ClockReading(DateTimeOffset Now, bool IsConfirmed, DateTimeOffset? ClusterTime);

/// <summary>
/// Compares this instance's clock with those of other instances and of the cluster, and follows the majority. The cluster has a
/// smaller vote, because its leader may be on an instance's machine, and because a test's fake clock must drive a single instance.
/// </summary>
/// <param name="instance">The instance, or null for a caller that only enqueues jobs.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class JobClock(JobStore store, TimeProvider time, JobInstance? instance)
{
    /// <summary>Clocks agree if they differ by no more than this.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    private const int MaxAsked = 4;
    private const int InstanceVotes = 2;
    private const int ClusterVotes = 1;
    private const int MinOutvotingMembers = 3;

    private static readonly TimeSpan s_answerTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_recheckInterval = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _comparing = new(1);
    private volatile Comparison? _last;

    public TimeProvider Local => time;

    /// <summary>Gets what is added to the local time. It is zero unless the local clock is outvoted.</summary>
    public TimeSpan Correction => _last is { } last && !last.HasJumped(time.GetUtcNow()) ? last.Correction : TimeSpan.Zero;

    public DateTimeOffset Now => time.GetUtcNow() + Correction;

    /// <summary>Reads the time. A clock that was confirmed is compared again only if it jumps, or if stored times cast doubt on it.</summary>
    public async Task<ClockReading> ReadAsync(bool isInDoubt, CancellationToken stopping)
    {
        await _comparing.WaitAsync(stopping).ConfigureAwait(false);
        try
        {
            var local = time.GetUtcNow();
            if (_last is not { } last || last.HasJumped(local) || last.IsStale(isInDoubt))
            {
                _last = last = await CompareAsync(stopping).ConfigureAwait(false);
                local = last.Local;
                instance?.Problems.Set(this, "skew", Describe(last.Correction));
            }
            return new(local + last.Correction, last.IsConfirmed, local + last.ClusterOffset);
        }
        finally
        {
            _comparing.Release();
        }
    }

    public async Task AnswerAsync(CancellationToken stopping)
    {
        string topic = store.ClockOf(await instance!.Number.WaitAsync(stopping).ConfigureAwait(false));
        var messages = store.Client.Messages.WithLossTolerance();
        var answering = messages.AnswerAsync<byte[], byte[]>(
            topic,
            (_, _) => Task.FromResult(Int64Bytes.Of(time.GetUtcNow().UtcTicks)),
            stopping
        );
        await instance.Problems.RecoverDuringAsync(this, answering).ConfigureAwait(false);
    }

    private static string? Describe(TimeSpan correction) =>
        correction == TimeSpan.Zero
            ? null
            : FormattableString.Invariant(
                $"This instance's clock is {correction.Duration().TotalMinutes:N0} minutes {(correction < TimeSpan.Zero ? "ahead" : "behind")}, "
            ) + "so its jobs follow the other clocks. Correct the clock.";

    private async Task<Comparison> CompareAsync(CancellationToken stopping)
    {
        var others = instance is null ? await ReadOthersAsync(stopping).ConfigureAwait(false) : instance.Others;
        var own = new Comparison(time.GetUtcNow(), Stopwatch.GetTimestamp());
        var answers = Task.WhenAll(
            (others?.WithClocks ?? []).Take(MaxAsked).Select(other => OffsetOfAsync(token => AskAsync(other, token), own, stopping))
        );
        own = own with { ClusterOffset = await OffsetOfAsync(ReadClusterAsync, own, stopping).ConfigureAwait(false) };
        TimeSpan[] offsets = [TimeSpan.Zero, .. (await answers.ConfigureAwait(false)).OfType<TimeSpan>()];
        stopping.ThrowIfCancellationRequested();
        var best = offsets.MaxBy(VotesFor);
        bool hasWon = VotesFor(best) > InstanceVotes && offsets.All(other => Agree(other, best) || VotesFor(other) < VotesFor(best));
        return hasWon && !own.HasJumped(time.GetUtcNow())
            ? own with
            {
                IsConfirmed = true,
                Correction = Agree(best, TimeSpan.Zero) ? TimeSpan.Zero : best,
            }
            : own with
            {
                Correction = await CorrectWithoutMajorityAsync(own, stopping).ConfigureAwait(false),
            };

        int VotesFor(TimeSpan offset) =>
            InstanceVotes * offsets.Count(other => Agree(other, offset)) + (Agree(own.ClusterOffset, offset) ? ClusterVotes : 0);

        static bool Agree(TimeSpan? one, TimeSpan other) => (one - other)?.Duration() <= Tolerance;
    }

    /// <summary>
    /// Keeps an earlier verdict while the other instances restart. Otherwise, a cluster with a majority of its own holds back a fast system
    /// clock. It never advances a slow one, because a cluster of release 0.3.0 can be stuck in the future.
    /// </summary>
    private async Task<TimeSpan> CorrectWithoutMajorityAsync(Comparison own, CancellationToken stopping)
    {
        if (Correction is { Ticks: not 0 } earlier)
            return earlier;
        if (time != TimeProvider.System || own.ClusterOffset is not { } offset || offset >= -Tolerance)
            return TimeSpan.Zero;
        var peers = await store.Client.Members.ListAsync(stopping).ConfigureAwait(false);
        return peers.Count(static peer => peer.IsMember) >= MinOutvotingMembers ? offset : TimeSpan.Zero;
    }

    /// <summary>Returns null for a clock that cannot be read now, which then has no vote.</summary>
    private static async Task<TimeSpan?> OffsetOfAsync(
        Func<CancellationToken, Task<DateTimeOffset?>> read,
        Comparison own,
        CancellationToken stopping
    )
    {
        using var deadline = new TimeLimit(s_answerTimeout, stopping);
        try
        {
            return await read(deadline.Token).ConfigureAwait(false) - (own.Local + own.Age);
        }
        catch (Exception unanswered) when (unanswered is QuorateException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Returns null if the instances cannot be read now, so that their clocks have no vote.</summary>
    private async Task<RunningInstances?> ReadOthersAsync(CancellationToken stopping)
    {
        using var deadline = new TimeLimit(s_answerTimeout, stopping);
        try
        {
            return await RunningInstances.ReadAsync(store, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception unanswered) when (unanswered is QuorateException or OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<DateTimeOffset?> AskAsync(long other, CancellationToken deadline)
    {
        byte[] ticks = await store
            .Client.Messages.AskAsync<byte[], byte[]>(store.ClockOf(other), [], null, s_answerTimeout, deadline)
            .ConfigureAwait(false);
        return new DateTimeOffset(Int64Bytes.Read(ticks), TimeSpan.Zero);
    }

    private async Task<DateTimeOffset?> ReadClusterAsync(CancellationToken deadline)
    {
        long number = instance is null ? -Random.Shared.NextInt64() : await instance.Number.WaitAsync(deadline).ConfigureAwait(false);
        var probe = store.Client.GetLock(store.ClockOf(number));
        return (await probe.RunAsync((_, held) => probe.GetHolderAsync(held), deadline).ConfigureAwait(false))?.Since;
    }

    /// <param name="Local">The local time at the start of the comparison.</param>
    /// <param name="Timestamp">The same moment on the monotonic clock.</param>
    private sealed record Comparison(DateTimeOffset Local, long Timestamp)
    {
        public bool IsConfirmed { get; init; }
        public TimeSpan Correction { get; init; }
        public TimeSpan? ClusterOffset { get; init; }
        public TimeSpan Age => Stopwatch.GetElapsedTime(Timestamp);

        public bool HasJumped(DateTimeOffset local) => (local - Local - Age).Duration() > Tolerance / 2;

        public bool IsStale(bool isInDoubt) => (isInDoubt || !IsConfirmed || Correction != TimeSpan.Zero) && Age > s_recheckInterval;
    }
}
