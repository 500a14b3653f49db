namespace Quorate.Client;

/// <summary>The grant of a lock or write lock.</summary>
internal sealed class HeldGrant(GrantWaiter waiter) : ExclusiveGrant
{
    ~HeldGrant() => waiter.ReleaseUndisposed();

    public GrantWaiter Waiter => waiter;

    public override string Name => waiter.NameText;
    public override Fence Fence => FenceNames.Of(waiter);
    public override bool IsHeld => waiter.IsHeld;
    public override CancellationToken Lost => waiter.Lost;

    /// <summary>Releases the grant without an await, so that a synchronous caller does not need the thread pool.</summary>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(waiter.ReleaseAsync()) : done;
    }
}

/// <summary>The grant of a permit or read lock.</summary>
internal sealed class SharedGrant(GrantWaiter waiter) : Grant
{
    ~SharedGrant() => waiter.ReleaseUndisposed();

    public override string Name => waiter.NameText;
    public override bool IsHeld => waiter.IsHeld;
    public override CancellationToken Lost => waiter.Lost;

    /// <inheritdoc cref="HeldGrant.DisposeAsync"/>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(waiter.ReleaseAsync()) : done;
    }
}

/// <summary>The grant of one term as leader.</summary>
internal sealed class HeldLeadership(GrantWaiter waiter) : Leadership
{
    ~HeldLeadership() => waiter.ReleaseUndisposed();

    public override string Name => waiter.NameText;
    public override Fence Fence => FenceNames.Of(waiter);
    public override bool IsHeld => waiter.IsHeld;
    public override CancellationToken Lost => waiter.Lost;

    /// <inheritdoc cref="HeldGrant.DisposeAsync"/>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(waiter.ReleaseAsync()) : done;
    }
}
