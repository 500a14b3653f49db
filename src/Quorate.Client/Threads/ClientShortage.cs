using System.Runtime.CompilerServices;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>Describes a <see cref="Shortage"/> to the callers of a client, and lets their long-running work outlast it.</summary>
internal static class ClientShortage
{
    public const int RetryMillis = 500;
    public const long RetryMicros = RetryMillis * Instant.MicrosPerMilli;
    public const string NoDescriptors = "the process has no free file descriptor" + DescriptorRemedy;
    public const string FewDescriptors = "the process has almost no free file descriptor" + DescriptorRemedy;

    private const int HeadroomBytes = 64 * 1024;
    private const string DescriptorRemedy = "; look for a leak, or raise the limit (ulimit -n)";

    /// <summary>Describes an exception of the client itself, to follow the word "because".</summary>
    public static string Describe(Exception failure) =>
        !Shortage.HasCaused(failure) ? "of an internal error; please report it: " + failure
        : Shortage.LacksDescriptors() ? NoDescriptors
        : "the process is out of memory, or cannot start a thread";

    /// <summary>Creates the exception for a call that an exception of the client has ended without an effect.</summary>
    public static QuorateUnavailableException Interrupted(Exception failure) =>
        new($"The call was interrupted because {Describe(failure)}. The client reconnects by itself; try again.", failure);

    /// <summary>Determines whether the heap has space for the few objects that end a task or a thread, or restart a session.</summary>
    public static bool CanAllocate()
    {
        try
        {
            GC.KeepAlive(GC.AllocateUninitializedArray<byte>(HeadroomBytes));
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }

    /// <summary>Keeps the current thread alive while the heap is full. From .NET 11 on, an exit that cannot allocate aborts the process.</summary>
    public static void WaitBeforeThreadExit()
    {
        while (!CanAllocate())
            OutOfMemory.Sleep(4 * RetryMillis); // each attempt costs a full collection
    }

    /// <summary>Waits before the next attempt. It blocks if there is no memory or thread for a timer.</summary>
    public static Task PauseAsync(CancellationToken cancellationToken)
    {
        try
        {
            return Task.Delay(RetryMillis, cancellationToken);
        }
        catch (OutOfMemoryException)
        {
            OutOfMemory.Sleep(RetryMillis);
            return Task.CompletedTask;
        }
    }

    /// <summary>Runs long-running work, and begins it again after a shortage, so that the shortage does not stop the application's host.</summary>
    public static async Task RunAsync(PartitionClient client, Func<Task> work, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await work().ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (client.Outlasts(failure))
            {
                client.LogShortage();
                await PauseAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the states of a follow, and begins it again after a shortage. A stream of changes cannot, because it would skip some.</summary>
    public static async IAsyncEnumerable<T> FollowAsync<T>(
        PartitionClient client,
        Func<CancellationToken, IAsyncEnumerable<T>> begin,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        IAsyncEnumerator<T>? states = null;
        try
        {
            while (true)
            {
                try
                {
                    states ??= begin(cancellationToken).GetAsyncEnumerator(cancellationToken);
                    if (!await states.MoveNextAsync().ConfigureAwait(false))
                        yield break;
                }
                catch (Exception failure) when (client.Outlasts(failure))
                {
                    states = null; // an iterator that throws has disposed itself
                    client.LogShortage();
                    await PauseAsync(cancellationToken).ConfigureAwait(false);
                    continue;
                }
                yield return states.Current;
            }
        }
        finally
        {
            if (states is not null)
                await states.DisposeAsync().ConfigureAwait(false);
        }
    }
}
