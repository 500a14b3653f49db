namespace Quorate;

/// <summary>One leader among those who are candidates.</summary>
public abstract partial class QuorateElection
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Runs the work whenever this client leads, until the work returns while it still leads or the caller cancels. After the leadership
    /// was lost, whether the work then returns or throws, and after an exception of the work, which is logged, it is a candidate again.
    /// </summary>
    public virtual Task RunAsync(Func<Leadership, CancellationToken, Task> lead, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Is a candidate once, and returns when elected.</summary>
    public virtual Task<Leadership> CampaignAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<Holder?> GetLeaderAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

public abstract class Leadership : ExclusiveGrant
{
    /// <summary>Higher than any leader's before.</summary>
    public long Term => Fence.Token;
}
