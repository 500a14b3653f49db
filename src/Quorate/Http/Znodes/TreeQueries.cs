using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Shell;
using Quorate.ZooKeeper;

namespace Quorate.Http.Znodes;

/// <summary>Runs the steps of a znode request on the event loop. A step refuses the request with a <see cref="ZnodeErrors"/>.</summary>
internal sealed class TreeQueries(QuorateMember member)
{
    private const int QuickAttempts = 200;
    private const int SlowPauseMillis = 10;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>Repeats a step until it returns a value, in those turns in which a ZooKeeper client would be answered.</summary>
    public Task<T> WhileServingAsync<T>(Func<ZooKeeperFrontend, ISessions, T?> step, CancellationToken aborted)
        where T : class =>
        RepeatAsync(
            running =>
                !running.Serving ? throw ZnodeErrors.NotServing()
                : running.Sessions.IsSilent || running.Sessions.IsApplying ? null
                : step(member.Frontends.Frontend, running.Sessions),
            aborted
        );

    /// <summary>Repeats a step until it returns a value. If this throws, no step runs later.</summary>
    public async Task<T> RepeatAsync<T>(Func<Member, T?> step, CancellationToken aborted)
        where T : class
    {
        for (long began = Stopwatch.GetTimestamp(), attempts = 0; Stopwatch.GetElapsedTime(began) < s_timeout; attempts++)
        {
            if (await RunAsync(step).ConfigureAwait(false) is { } result)
                return result;
            await Task.Delay(attempts < QuickAttempts ? 1 : SlowPauseMillis, aborted).ConfigureAwait(false);
        }
        throw ZnodeErrors.Unavailable($"the cluster did not answer within {s_timeout.TotalSeconds} s");
    }

    private async Task<T?> RunAsync<T>(Func<Member, T?> step)
        where T : class
    {
        if (!member.IsLive)
            throw ZnodeErrors.NotServing();
        var done = new TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously);
        int claims = 0; // either the step runs or the timeout cancels it
        MemberRunner
            .Of(member)
            .Post(
                running =>
                {
                    try
                    {
                        if (Interlocked.Increment(ref claims) == 1)
                            done.Complete(step(running));
                    }
                    catch (BadHttpRequestException refusal)
                    {
                        done.Fail(refusal);
                    }
                },
                _ => done.Fail(ZnodeErrors.NotServing())
            );
        await ((Task)done.Task.WaitAsync(s_timeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Interlocked.Increment(ref claims) == 1)
            return null;
        return await Task.WhenAny(done.Task, member.Ended).ConfigureAwait(false) == done.Task
            ? await done.Task.ConfigureAwait(false)
            : throw ZnodeErrors.NotServing();
    }
}
