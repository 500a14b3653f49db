using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Applications;

/// <summary>Loads the entries of a variant, and shows the committed ones.</summary>
internal sealed class Database : MemberParticipant
{
    /// <summary>The beginning of the keys that the action <c>count</c> counts.</summary>
    public const string SeatPrefix = "seat";

    public Database(SimulatedCluster simulation, string? variant)
        : base(simulation, "Quorate", simulation.Members[0])
    {
        Keys = variant switch
        {
            "seats" => [("booked", "1"), ("seat1", "Ada"), ("seat2", null), ("seat3", null), ("seat4", null)],
            "doctors" => [("alice", "on"), ("bob", "on")],
            _ => [("stock", "5")],
        };
        LessonMap.Load(
            simulation,
            [.. Keys.Where(static key => key.Initial is not null).Select(static key => LessonMap.Set(key.Name, key.Initial!))]
        );
    }

    /// <summary>Gets the keys that clients can use, each with its first value, or null if it is absent at first.</summary>
    public (string Name, string? Initial)[] Keys { get; }

    public bool HasSeats => Array.Exists(Keys, static key => key.Name.StartsWith(SeatPrefix, StringComparison.Ordinal));

    protected override MemberState DescribeRunning() =>
        RootRows is { } rows
            ? new(
                "committedData",
                Tone.Neutral,
                [.. LessonMap.EntriesIn(rows).Select(static entry => new Field(entry.Key, entry.Value))],
                []
            )
            : new("unavailable", Tone.Warning, [], []);
}
