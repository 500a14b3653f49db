namespace Quorate;

/// <summary>Begins at 0. Each addition counts exactly once, whatever the network did.</summary>
public abstract class QuorateCounter : QuorateData<QuorateCounter>
{
    public virtual Task<long> GetAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task SetAsync(long value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Answers with the value after it.</summary>
    public virtual Task<long> IncrementAsync(CancellationToken cancellationToken = default) => AddAsync(1, cancellationToken);

    /// <summary>Answers with the value after it.</summary>
    public virtual Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

public abstract class QuorateIdGenerator
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Never the same twice; rising within one client, with holes. Mostly without a round trip.</summary>
    public virtual Task<long> NextAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
