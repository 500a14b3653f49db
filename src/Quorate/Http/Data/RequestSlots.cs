using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>
/// Limits one kind of request, so that an unavailable partition cannot use up what other partitions need (docs/reference/http.md). A
/// request that waits for a partition is <em>stalled</em>. It does not count against the limit, and stalled requests have limits of their
/// own, which apply when a request first calls a partition.
/// </summary>
/// <param name="max">The limit for requests that are not stalled, and for the stalled requests of one partition.</param>
internal sealed class RequestSlots(int max)
{
    /// <summary>The limit for all requests, as a multiple of the ordinary one. It matters while a failure is not yet detected.</summary>
    private const int Overcommit = 3;

    /// <summary>The time without a member after which a partition is down. Opening a session or changing members takes less.</summary>
    private const long DownMicros = 1_000_000;

    private const int SmallBodyBytes = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly LinkedList<Slot> _slots = [];

    public int Max => max;

    /// <summary>Gets the number of stalled requests from which those for a partition that is down are refused. With 0, none stalls.</summary>
    public int MaxStalled { get; init; }

    /// <summary>Gets the limit for the bodies of stalled requests.</summary>
    public long MaxStalledBytes { get; init; } = long.MaxValue;

    /// <summary>Gets the time after which an unanswered request is stalled, although a member seems to serve its partition.</summary>
    public TimeSpan StallsAfter { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the bytes of bodies that do not count against the budget of uploads.</summary>
    public long StalledBytes
    {
        get
        {
            lock (_gate)
                return Math.Min(MaxStalledBytes, _slots.Where(IsStalled).Sum(static slot => slot.Bytes));
        }
    }

    /// <summary>Takes a slot until it is disposed, or returns <see langword="null"/> at the limit.</summary>
    public Slot? TryTake(HttpContext context)
    {
        lock (_gate)
        {
            if (_slots.Count >= max && (_slots.Count >= Overcommit * max || _slots.Count - _slots.Count(IsStalled) >= max))
                return null;
            var slot = new Slot(this, context);
            _slots.AddLast(slot.Node);
            return slot;
        }
    }

    private bool IsStalled(Slot slot) =>
        MaxStalled > 0
        && slot.IsUnanswered
        && slot.Called.Count > 0
        && (Stopwatch.GetElapsedTime(slot.Began) > StallsAfter || slot.Called.Exists(static one => one.Destination.UnservedMicros > 0));

    private void Admit(Slot slot, PartitionClient client)
    {
        lock (_gate)
        {
            if (!slot.IsUnanswered || slot.Called.Contains(client))
                return;
            if ((_slots.Count > MaxStalled || slot.Bytes > SmallBodyBytes) && MaxStalled > 0)
                CheckStalled(slot, client.Destination);
            slot.Called.Add(client);
        }
    }

    private void CheckStalled(Slot slot, Destination destination)
    {
        bool isDown = destination.UnservedMicros >= DownMicros;
        var others = _slots.Where(other => other != slot && IsStalled(other) && (isDown || other.WaitsFor(destination))).ToList();
        int limit = isDown ? MaxStalled : max;
        if (others.Count >= limit)
            throw Refusal($"too many concurrent requests (limit {limit})", destination);

        // Several partitions can go silent with one member. Together, they must leave the ordinary limit to the others.
        int shared = (Overcommit - 1) * max;
        if (
            _slots.Count > shared
            && _slots.Any(other => other != slot && IsStalled(other) && other.Called[0].Destination.IsSameAs(destination))
        )
            throw Refusal($"too many concurrent requests (limit {shared})", destination);
        if (slot.Bytes > SmallBodyBytes && others.Count > 0 && others.Sum(static other => other.Bytes) + slot.Bytes > MaxStalledBytes)
            throw Refusal("too many large uploads", destination);
    }

    private static QuorateUnavailableException Refusal(string what, Destination destination) =>
        new($"{what} wait for partitions that do not respond, as does one of the group \"{destination.Group}\"; try again");

    /// <summary>The slot of one request.</summary>
    public sealed class Slot : CallGate, IDisposable
    {
        private readonly RequestSlots _owner;
        private readonly HttpResponse _response;

        public Slot(RequestSlots owner, HttpContext context)
        {
            (_owner, _response, Node) = (owner, context.Response, new(this));
            Bytes = context.Request.Body is MemoryStream received ? received.Length : 0;
        }

        public LinkedListNode<Slot> Node { get; }
        public long Began { get; } = Stopwatch.GetTimestamp();
        public long Bytes { get; }
        public List<PartitionClient> Called { get; } = [];

        /// <summary>Gets whether the request is in progress and has sent nothing. A stream that has begun keeps its slot.</summary>
        public bool IsUnanswered => Node.List is not null && !_response.HasStarted;

        public override void Admit(PartitionClient client) => _owner.Admit(this, client);

        /// <summary>Determines whether the request waits for a partition that is down. Any thread may call it.</summary>
        public bool IsInOutage()
        {
            lock (_owner._gate)
                return IsUnanswered && Called.Exists(static one => one.Destination.UnservedMicros >= DownMicros);
        }

        /// <summary>A request that has called several partitions, such as a listing, is blamed only on those without a member.</summary>
        public bool WaitsFor(Destination destination) =>
            (Called.Count == 1 || destination.UnservedMicros > 0) && Called.Exists(one => one.Destination.IsSameAs(destination));

        public void Dispose()
        {
            lock (_owner._gate)
                _owner._slots.Remove(Node);
        }
    }
}
