namespace Quorate.Client;

/// <summary>A lock that only one holds.</summary>
internal sealed class HeldGrant(HeldPlace place) : ExclusiveGrant
{
    ~HeldGrant() => place.GiveBackForgotten();

    public override string Name => place.Text;
    public override Fence Fence => FenceNames.Of(place);
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;

    /// <summary>No await: who disposes synchronously waits for this very task, and needs no thread of the pool.</summary>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(place.GiveBack()) : done;
    }
}

/// <summary>A permit, or a read lock.</summary>
internal sealed class SharedGrant(HeldPlace place) : Grant
{
    ~SharedGrant() => place.GiveBackForgotten();

    public override string Name => place.Text;
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;

    /// <summary>No await: who disposes synchronously waits for this very task, and needs no thread of the pool.</summary>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(place.GiveBack()) : done;
    }
}

/// <summary>A term of a leader.</summary>
internal sealed class HeldLeadership(HeldPlace place) : Leadership
{
    ~HeldLeadership() => place.GiveBackForgotten();

    public override string Name => place.Text;
    public override Fence Fence => FenceNames.Of(place);
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;

    /// <summary>No await: who disposes synchronously waits for this very task, and needs no thread of the pool.</summary>
    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var done = base.DisposeAsync();
        return done.IsCompletedSuccessfully ? new ValueTask(place.GiveBack()) : done;
    }
}
