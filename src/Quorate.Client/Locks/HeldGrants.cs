namespace Quorate.Client;

/// <summary>The grant of a lock or write lock.</summary>
internal sealed class HeldGrant(GrantWaiter place) : ExclusiveGrant
{
    ~HeldGrant() => place.ReleaseUndisposed();

    public override string Name => place.NameText;
    public override Fence Fence => FenceNames.Of(place);
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;

    /// <summary>Releases the grant without an await, so that a synchronous caller does not need the thread pool.</summary>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(place.ReleaseAsync()) : done;
    }
}

/// <summary>The grant of a permit or read lock.</summary>
internal sealed class SharedGrant(GrantWaiter place) : Grant
{
    ~SharedGrant() => place.ReleaseUndisposed();

    public override string Name => place.NameText;
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;

    /// <inheritdoc cref="HeldGrant.DisposeAsync"/>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(place.ReleaseAsync()) : done;
    }
}

/// <summary>The grant of one term as leader.</summary>
internal sealed class HeldLeadership(GrantWaiter place) : Leadership
{
    ~HeldLeadership() => place.ReleaseUndisposed();

    public override string Name => place.NameText;
    public override Fence Fence => FenceNames.Of(place);
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;

    /// <inheritdoc cref="HeldGrant.DisposeAsync"/>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(place.ReleaseAsync()) : done;
    }
}
