using System.Runtime.CompilerServices;

namespace Quorate.Client.StateMachines;

/// <summary>Lets a copy for which no caller waits read a busy log in batches, which costs its member and itself much less.</summary>
internal sealed class ReadPacer
{
    private const int IdleAfterMilliseconds = 100;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);
    private readonly Signal _demanded = new();
    private long _idleAt;

    /// <summary>Ends the current pause and prevents the next ones, because a caller waits for a record.</summary>
    public void Demand()
    {
        Volatile.Write(ref _idleAt, Environment.TickCount64 + IdleAfterMilliseconds);
        _demanded.Raise();
    }

    /// <summary>Pauses after each item that it had to wait for, so a single record is not delayed.</summary>
    public async IAsyncEnumerable<T> PaceAsync<T>(IAsyncEnumerable<T> source, [EnumeratorCancellation] CancellationToken token)
    {
        var items = source.GetAsyncEnumerator(token);
        await using var owned = items.ConfigureAwait(false);
        while (true)
        {
            var next = items.MoveNextAsync();
            bool waits = !next.IsCompleted;
            if (!await next.ConfigureAwait(false))
                yield break;
            yield return items.Current;
            var demanded = _demanded.Next;
            if (waits && Environment.TickCount64 >= Volatile.Read(ref _idleAt))
                await Task.WhenAny(demanded, Task.Delay(s_pause, token)).ConfigureAwait(false);
        }
    }
}
