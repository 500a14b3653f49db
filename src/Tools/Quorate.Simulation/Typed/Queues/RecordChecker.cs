namespace Quorate.Simulation.Typed.Queues;

/// <summary>A record that was submitted to a log or a topic.</summary>
internal sealed class SubmittedRecord
{
    public required long Value { get; init; }

    /// <summary>The order number of the call.</summary>
    public required long Called { get; init; }
    public long Returned { get; set; } = long.MaxValue;
    public bool IsNever { get; set; }

    /// <summary>The position, or 0 if no client has seen it yet.</summary>
    public long Position { get; set; }
}

/// <summary>
/// Checks a log or a topic. ExactlyOnce: records and positions correspond one to one. NothingAcknowledgedLost: a log reader sees every
/// appended record, without gaps. Linearizable: a record appended after an acknowledgment follows the acknowledged record.
/// </summary>
internal sealed class RecordChecker(string what)
{
    private readonly SortedDictionary<long, SubmittedRecord> _byValue = [],
        _byPosition = [];

    /// <summary>The highest acknowledged position.</summary>
    public long LastTold { get; private set; }

    public SubmittedRecord Ask(long value, long order)
    {
        var asked = new SubmittedRecord { Value = value, Called = order };
        _byValue.Add(value, asked);
        return asked;
    }

    public void Told(SubmittedRecord asked, long position, long order)
    {
        asked.Returned = order;
        LastTold = Math.Max(LastTold, position);
        Seen(position, asked.Value);
    }

    /// <summary>Records that a client saw a record at a position.</summary>
    public void Seen(long position, long value)
    {
        if (!_byValue.TryGetValue(value, out var asked) || asked.IsNever)
            throw new BreachException("ExactlyOnce", $"the {what} has {value} at {position}, which was never appended");
        if (asked.Position == 0 && _byPosition.TryAdd(position, asked))
            asked.Position = position;
        if (asked.Position != position)
        {
            throw new BreachException(
                "ExactlyOnce",
                $"the {what} has {value} at {position} and at {asked.Position}, " + $"where {_byPosition[position].Value} was seen"
            );
        }
    }

    /// <summary>Checks that a reader saw all positions in order, at least up to <paramref name="told"/>.</summary>
    public void SeenAll(IReadOnlyList<long> positions, long told)
    {
        for (int i = 0; i < positions.Count; i++)
            if (positions[i] != i + 1)
                throw new BreachException("NothingAcknowledgedLost", $"the {what} has a hole before {positions[i]}");
        if (positions.Count < told)
            throw new BreachException("NothingAcknowledgedLost", $"the {what} ends at {positions.Count}, and {told} was appended before");
    }

    public void Check()
    {
        long latest = 0;
        foreach (var (position, asked) in _byPosition)
        {
            if (asked.Returned < latest)
                throw new BreachException(
                    "Linearizable",
                    $"the {what} has {asked.Value} at {position}, after a record that was appended later"
                );
            latest = Math.Max(latest, asked.Called);
        }
    }
}
