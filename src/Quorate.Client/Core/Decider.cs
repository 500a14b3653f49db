namespace Quorate.Client.Core;

/// <summary>Keeps a client's registration with the root, and issues the ids of its transactions (transactions.md §5).</summary>
internal sealed class Decider
{
    private long? _id;
    private long _number;
    private long _newest;

    /// <summary>Issues an id, or returns null if the client must register first.</summary>
    public TransactionName? TryName() => _id is { } id ? Next(id) : null;

    /// <summary>Records the answer to a Begin request, and issues an id.</summary>
    public TransactionName Register(in CommitReply begun)
    {
        _id = new ByteReader(begun.Rest).Int64();
        OnVersion(begun.Version);
        return Next(_id.Value);
    }

    /// <summary>Records a version of the root, which every later decision exceeds.</summary>
    public void OnVersion(long version) => _newest = Math.Max(_newest, version);

    /// <summary>Discards the registration, because its session may have ended or the root may have retired it.</summary>
    public void Forget() => _id = null;

    private TransactionName Next(long id) => new(new(id, ++_number), _newest);
}
