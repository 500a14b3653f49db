using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Quorate.Contract.Tests.Support;

/// <summary>Waits for what is eventually true. The timeout only ends a test that hangs.</summary>
internal static class Wait
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public static async Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "")
    {
        for (var watch = Stopwatch.StartNew(); !await condition(); await Task.Delay(20))
            if (watch.Elapsed > Timeout)
                throw new TimeoutException($"Still false after {Timeout.TotalSeconds} s: {what}");
    }

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(() => Task.FromResult(condition()), what);

    /// <summary>Returns the next item of a stream, and fails if the stream ends.</summary>
    public static async Task<T> NextAsync<T>(this IAsyncEnumerator<T> stream)
    {
        Assert.True(await stream.MoveNextAsync(), "The stream ended.");
        return stream.Current;
    }
}
