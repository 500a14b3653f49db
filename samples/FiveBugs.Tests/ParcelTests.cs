using Quorate;

namespace FiveBugs.Tests;

internal enum ParcelState
{
    Packed,
    Shipped,
    Delivered,
}

/// <summary>Watches parcels, and writes an invoice for each one that has left the warehouse.</summary>
internal sealed class Invoices
{
    public HashSet<string> Parcels { get; } = [];

    // Wrong: after a gap, a watch reports only the current state, so it can skip Shipped.
    public void OnEvent(string parcel, ParcelState state)
    {
        if (state == ParcelState.Shipped)
            Parcels.Add(parcel);
    }

    // Correct: the decision needs only the current state.
    public void OnState(string parcel, ParcelState state)
    {
        if (state >= ParcelState.Shipped)
            Parcels.Add(parcel);
    }
}

public sealed class ParcelTests() : BugTests(QuorateFaults.WatchGap)
{
    protected override async Task TestAsync(QuorateInMemoryCluster cluster, bool isCorrected)
    {
        var carrier = cluster.ConnectWithoutFaults().GetMap<string, ParcelState>("parcels");
        await carrier.SetAsync("p1", ParcelState.Packed);
        var invoices = new Invoices();
        Action<string, ParcelState> handle = isCorrected ? invoices.OnState : invoices.OnEvent;
        await using var quorate = cluster.Connect();

        await foreach (var change in quorate.GetMap<string, ParcelState>("parcels").WatchAsync())
        {
            handle(change.Key, change.Entry!.Value);
            if (change.Entry.Value == ParcelState.Delivered)
                break;
            if (change.Entry.Value != ParcelState.Packed)
                continue;
            await carrier.SetAsync("p1", ParcelState.Shipped);
            await carrier.SetAsync("p1", ParcelState.Delivered);
        }

        Assert.Equal(["p1"], invoices.Parcels);
    }
}
