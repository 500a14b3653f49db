namespace Quorate.Client;

/// <summary>Sees each call that an asynchronous flow starts. The HTTP API learns from it which partitions a request waits for.</summary>
internal abstract class CallGate
{
    private static readonly AsyncLocal<CallGate?> s_current = new();

    public static CallGate? Current
    {
        get => s_current.Value;
        set => s_current.Value = value;
    }

    /// <summary>Runs before a call is posted.</summary>
    /// <exception cref="QuorateUnavailableException">The call is refused.</exception>
    public abstract void Admit(PartitionClient client);
}

/// <summary>The partition that serves a client's calls.</summary>
/// <param name="Group">The group's name.</param>
/// <param name="Number">The partition's number, or -1 while the group is being looked up.</param>
/// <param name="UnservedMicros">For how long the calls are known to have had no member, or 0 while one serves them.</param>
internal readonly record struct Destination(string Group, int Number, long UnservedMicros)
{
    public bool IsSameAs(in Destination other) => Number == other.Number && (Number >= 0 || Group == other.Group);
}
