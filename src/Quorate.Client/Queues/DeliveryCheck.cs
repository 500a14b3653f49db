using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>The primitives that deliver values. Each has its own names.</summary>
internal enum Delivery
{
    Queue,
    WorkQueue,
    Topic,
    Messages,
}

/// <summary>Warns when one client's producers and consumers of a name do not fit together.</summary>
/// <remarks>A producer alone is never reported, because its consumers may be in another process.</remarks>
internal sealed class DeliveryCheck(MistakeLog log, string group)
{
    /// <summary>Limits the memory of an application that generates names. Later names are not checked.</summary>
    public const int MaxNames = 256;

    /// <summary>The time in which an application that uses both primitives starts its other producers and consumers.</summary>
    private static readonly TimeSpan s_startup = TimeSpan.FromSeconds(2);

    private static readonly WorkQueueOptions s_defaults = new();

    private readonly ConcurrentDictionary<string, Uses> _names = new(StringComparer.Ordinal);
    private int _count;

    public void Sending(Delivery kind, string name, WorkQueueOptions? options = null)
    {
        if (Find(name) is not { } uses)
            return;
        if (options is not null && uses.Producer is null && IsIgnored(options, s_defaults))
            uses.Producer = options;
        CheckOptions(name, uses);
        if (Mark(ref uses.Sent, kind))
            CheckLater(name, uses, kind);
    }

    public void Receiving(Delivery kind, string name, WorkQueueOptions? options = null)
    {
        if (Find(name) is not { } uses)
            return;
        uses.Worker ??= options;
        CheckOptions(name, uses);
        if (Mark(ref uses.Received, kind))
            CheckLater(name, uses, Counterpart(kind));
    }

    private static Delivery Counterpart(Delivery kind) =>
        kind switch
        {
            Delivery.Queue => Delivery.WorkQueue,
            Delivery.WorkQueue => Delivery.Queue,
            Delivery.Topic => Delivery.Messages,
            _ => Delivery.Topic,
        };

    private static int Bit(Delivery kind) => 1 << (int)kind;

    private static bool Mark(ref int kinds, Delivery kind) =>
        (kinds & Bit(kind)) == 0 && (Interlocked.Or(ref kinds, Bit(kind)) & Bit(kind)) == 0;

    private static bool IsCrossed(Uses uses, Delivery sent) => uses.Sent == Bit(sent) && uses.Received == Bit(Counterpart(sent));

    private static string Describe(Delivery kind) => kind == Delivery.Messages ? "Messages or a quick topic" : $"Get{kind}";

    private static bool IsIgnored(WorkQueueOptions producer, WorkQueueOptions worker) =>
        (producer.MaxAttempts != s_defaults.MaxAttempts && producer.MaxAttempts != worker.MaxAttempts)
        || (producer.RetryDelay != s_defaults.RetryDelay && producer.RetryDelay != worker.RetryDelay)
        || (producer.MaxDuration != s_defaults.MaxDuration && producer.MaxDuration != worker.MaxDuration);

    private Uses? Find(string name)
    {
        if (!_names.TryGetValue(name, out var uses) && _count < MaxNames && Interlocked.Increment(ref _count) <= MaxNames)
            uses = _names.GetOrAdd(name, new Uses());
        return uses;
    }

    private void CheckOptions(string name, Uses uses)
    {
        if (
            uses is { Producer: { } producer, Worker: { } worker }
            && IsIgnored(producer, worker)
            && log.IsFirst(Mistake.ProducerOptions, group, name)
        )
            log.Warn(
                $"items are added to the WorkQueue \"{name}\" with WorkQueueOptions that its workers do not have. "
                    + "Only the workers' options apply, so pass them where the workers get the queue"
            );
    }

    private void CheckLater(string name, Uses uses, Delivery sent)
    {
        if (IsCrossed(uses, sent))
            Deadline.After(s_startup).Token.UnsafeRegister(_ => WarnIfCrossed(name, uses, sent), null);
    }

    private void WarnIfCrossed(string name, Uses uses, Delivery sent)
    {
        if (IsCrossed(uses, sent) && log.IsFirst(Mistake.CrossedNames, group, name))
            log.Warn(
                $"this client sends to \"{name}\" through {Describe(sent)}, but receives through {Describe(Counterpart(sent))}. "
                    + "These are separate primitives, so the values do not arrive there. Use the same one on both sides"
            );
    }

    private sealed class Uses
    {
        public int Sent;
        public int Received;
        public WorkQueueOptions? Producer;
        public WorkQueueOptions? Worker;
    }
}
