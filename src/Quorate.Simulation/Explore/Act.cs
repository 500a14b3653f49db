namespace Quorate.Simulation.Explore;

/// <summary>
/// The kinds of step. Those from <see cref="Propose"/> on are limited in number. Each protocol decides which kinds apply to it.
/// </summary>
internal enum Deed : byte { Deliver, Sync, Quiet, Store, Lie, Propose, Crash, Timeout, Beat, Double, Snapshot, Read, Change, Transfer, Reset }

/// <summary>
/// One step: its kind, the member, and an argument (a message in flight, the number of surviving writes, or another member).
/// </summary>
internal readonly record struct Act(Deed Deed, byte Member, short Of)
{
    public bool IsDelivery => Deed is Deed.Deliver or Deed.Double;
}

/// <summary>The remaining number of steps of each limited kind, packed into six bits each.</summary>
internal readonly record struct Allowance(ulong Packed)
{
    public const int Max = 63;
    private const int Bits = 6;

    public int this[Deed deed] => (int)(Packed >> Shift(deed)) & Max;

    public Allowance With(Deed deed, int number) => new(Packed | (ulong)number << Shift(deed));

    public Allowance Without(Deed deed) => deed < Deed.Propose ? this : new(Packed - (1UL << Shift(deed)));

    public static Allowance Of(ExploreBounds b) => default(Allowance)
        .With(Deed.Propose, b.Proposals).With(Deed.Crash, b.Crashes).With(Deed.Timeout, b.Timeouts).With(Deed.Beat, b.Beats).With(Deed.Double, b.Doubles)
        .With(Deed.Snapshot, b.Snapshots).With(Deed.Read, b.Reads).With(Deed.Change, b.Changes).With(Deed.Transfer, b.Transfers).With(Deed.Reset, b.Resets);

    private static int Shift(Deed deed) => (deed - Deed.Propose) * Bits;
}
