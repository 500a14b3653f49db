using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Quorate.Jobs;

/// <summary>Arguments as they are stored.</summary>
/// <param name="Shape">What the bytes do not show of their meaning, or null if that is unknown.</param>
/// <param name="Loss">The part of the arguments that the bytes lack.</param>
internal sealed record StoredArguments(byte[] Bytes, Dictionary<string, string>? Shape = null, string? Loss = null);

/// <summary>Serializes the arguments of one-off jobs, and determines whether a handler would receive what was enqueued.</summary>
internal sealed class JobArguments(JobStore store)
{
    private const int MaxWarnings = 100;

    /// <summary>An application may create any number of <see cref="QuorateJobs"/> for its client.</summary>
    private static readonly ConditionalWeakTable<QuorateClient, ConcurrentDictionary<string, bool>> s_warnings = [];

    private QuorateClientSerializer Serializer => store.Client.Context.Serializer;

    /// <exception cref="QuorateStrictException">A part of the arguments would be lost.</exception>
    public StoredArguments Write<T>(T arguments)
    {
        byte[] bytes = Serialize(arguments);
        if (!Serializer.IsLossless)
            return new(bytes);
        var copy = Serializer.Deserialize<T>(new(bytes));
        string? loss = FindLoss(arguments, copy);
        if (loss is not null)
            Report($"The arguments {typeof(T)} of a job lose data when they are stored: {loss}. {ArgumentLoss.Remedy}");
        return new(bytes, new ArgumentShape(Serializer, copy, typeof(T)).ToStored(), loss);
    }

    /// <exception cref="QuorateUnreadableException">The bytes are not a value of this type.</exception>
    public (T Arguments, ArgumentChange? Change) Read<T>(byte[] bytes, JobTicket ticket)
    {
        try
        {
            var arguments = Serializer.Deserialize<T>(new(bytes)) ?? throw new FormatException("The value is null.");
            var shape = new ArgumentShape(Serializer, arguments, typeof(T));
            return (arguments, ArgumentComparison.Find(bytes, ticket, shape, Serializer.IsLossless ? RoundTrip : null));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new QuorateUnreadableException($"Cannot read the arguments of a job as {typeof(T)}: {failure.Message}", failure)
            {
                Primitive = store.OneOff(ticket.Name).Arguments.Name,
                Bytes = bytes,
            };
        }

        // A separate copy keeps getters with side effects away from the handler's arguments.
        byte[] RoundTrip() => Serialize(Serializer.Deserialize<T>(new(bytes)));
    }

    private byte[] Serialize<T>(T arguments)
    {
        var buffer = new ArrayBufferWriter<byte>();
        Serializer.Serialize(arguments, buffer);
        return buffer.WrittenSpan.ToArray();
    }

    private string? FindLoss<T>(T arguments, T copy)
    {
        if (ArgumentLoss.Find(arguments, copy) is null)
            return null;
        Serialize(copy); // calls the same getters as for the original, so a field that one of them fills is no loss
        return ArgumentLoss.Find(arguments, copy);
    }

    private void Report(string loss)
    {
        if (store.IsStrict)
            throw new QuorateStrictException(loss);
        if (s_warnings.GetOrCreateValue(store.Client) is { Count: < MaxWarnings } warnings && warnings.TryAdd(loss, true))
            store.Client.Context.LogWarning(loss);
    }
}
