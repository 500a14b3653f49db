namespace Quorate.Simulation.Coverage;

/// <summary>Classifies a protocol's messages for the coverage report, by content as well as by type. Category 0 means no message.</summary>
internal abstract class MessageClassifier(IReadOnlyList<string> names)
{
    public IReadOnlyList<string> Names { get; } = names;

    public abstract int Of(ProtocolMessage message);
}

/// <summary>
/// A bit set that records, for one simulation, which messages were received in which role and which responses the same step produced. It
/// observes cores from outside, so it adds no cost to the product.
/// </summary>
internal sealed class MessageCoverage(MessageClassifier classifier) : IEquatable<MessageCoverage>
{
    private static readonly Role[] s_roles = Enum.GetValues<Role>();
    private readonly ulong[] _bits = new ulong[(classifier.Names.Count * Roles * classifier.Names.Count + 63) / 64];

    public static int Roles => s_roles.Length;

    public MessageClassifier Classifier { get; } = classifier;

    private int Kinds => Classifier.Names.Count;

    /// <summary>Records a message that a core received in this role, and the first response to the sender in its outbox.</summary>
    public void Add(ProtocolMessage message, Role role, ReplicaId from, Outbox outbox)
    {
        int answer = 0;
        foreach (ref readonly var action in outbox.Actions)
        {
            if (action.Kind != OutboxActionKind.Send || action.To != from)
                continue;
            answer = Classifier.Of(action.Message!);
            break;
        }
        int at = (Classifier.Of(message) * Roles + (int)role) * Kinds + answer;
        _bits[at >> 6] |= 1UL << (at & 63);
    }

    public bool Has(int message, Role role, int answer)
    {
        int at = (message * Roles + (int)role) * Kinds + answer;
        return (_bits[at >> 6] >> (at & 63) & 1) != 0;
    }

    public bool Equals(MessageCoverage? other) => other is not null && _bits.AsSpan().SequenceEqual(other._bits);

    public override bool Equals(object? obj) => Equals(obj as MessageCoverage);

    public override int GetHashCode() => (int)_bits[1];
}
