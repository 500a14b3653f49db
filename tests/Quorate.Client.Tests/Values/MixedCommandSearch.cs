using System.Text.Json;
using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.Values;

/// <summary>
/// Sends each value to a copy in which the command's field has each other type. The sender must get the same value back from that copy's
/// snapshot, unless a check has named the field or a copy stops.
/// </summary>
public sealed class MixedCommandSearch
{
    private static readonly Sample[] s_samples =
    [
        Of(5),
        Of<int?>(null),
        Of(1L << 40),
        Of(0.5f),
        Of(0.123456789012),
        Of("Monday"),
        Of("text"u8.ToArray()),
        Of(DayOfWeek.Friday),
        Of(new List<int> { 2, 1, 1 }),
        Of<int[]>([2, 1, 1]),
        Of(new List<int?> { null }),
        Of(new List<long> { 1L << 40 }),
        Of(new List<float> { 0.5f }),
        Of(new List<double> { 0.123456789012 }),
        Of(new HashSet<int> { 2, 1 }),
        Of(new SortedSet<int> { 2, 1 }),
        Of(new Dictionary<int, int> { [2] = 1, [1] = 2 }),
        Of(new SortedDictionary<int, int> { [2] = 1 }),
        Of(new Limit(1)),
        Of(new Quiet(1)),
        Of(new Notifying(1, Notify: false)),
        Of(new Notifying(1)),
        Of(new Capped(1, Cap: 0)),
        Of(new Capped(1, Cap: null)),
        Of(new Defaulted(1, Cap: null)),
        Of(new List<Limit> { new(1) }),
        Of(new List<Notifying>(Enumerable.Repeat(new Notifying(1, Notify: false), 2))),
    ];

    [Fact]
    public void No_copy_changes_a_value_unnoticed() =>
        Assert.Empty(
            from sender in s_samples
            from other in s_samples
            where FindReport(sender, other) is null && !Survives(sender, other)
            select $"{sender.Command} to {other.Command}"
        );

    [Fact]
    public void A_new_field_may_have_its_empty_initial_value_and_a_list_may_become_an_array()
    {
        Assert.Null(FindReport(Of(new Quiet(1)), Of(new Limit(1))));
        Assert.Null(FindReport(Of(new Capped(1, Cap: null)), Of(new Limit(1))));
        Assert.Null(FindReport(Of(new List<Quiet>(Enumerable.Repeat(new Quiet(1), 2))), Of<Limit[]>([])));
        Assert.Equal("value.notify", FindReport(Of(new Notifying(1, Notify: false)), Of(new Limit(1))));
    }

    private static Sample Of<T>(T value) => new(new(typeof(Holder<T>)), new Put<T>(value));

    private static string? FindReport(Sample sender, Sample other)
    {
        var entry = new CopyEntry(new("other", 1, 0, null), "", other.Class.CommandNames, 0) { Schema = other.Class.Schema };
        return sender.Class.Schema.FindRetyped(other.Class.Schema)
            ?? new CommandCheck(sender.Class, [entry]).FindUnknown(sender.Bytes)?.Name;
    }

    private static bool Survives(Sample sender, Sample other)
    {
        try
        {
            var stored = other.Class.Commands.Encode(other.Class.Commands.Decode(sender.Bytes));
            return sender.Class.Commands.Encode(sender.Class.Commands.Decode(stored.Span)).Span.SequenceEqual(sender.Bytes);
        }
        catch (JsonException)
        {
            return true; // the copy stops and reports the field, so nothing is lost
        }
    }

    private sealed record Sample(MachineClass Class, IStateMachineCommand Command)
    {
        public byte[] Bytes { get; } = Class.Encode(Command).Bytes.ToArray();
    }

    private sealed record Limit(int Id);

    private sealed record Quiet(int Id, bool IsQuiet = false);

    private sealed record Notifying(int Id, bool Notify = true);

    private sealed record Capped(int Id, int? Cap);

    private sealed record Defaulted(int Id, int? Cap = 3);

    private sealed record Put<T>(T Value) : IStateMachineCommand;

    /// <summary>Has all the fields, in a command whose own field also has the same name.</summary>
    private sealed record Everything(int Id, bool IsQuiet, bool Notify, int? Cap);

    private sealed record Other(Everything Value) : IStateMachineCommand;

    private sealed class Holder<T>
    {
        public T? Value { get; private set; }

        public void Apply(Put<T> put) => Value = put.Value;

        public void Apply(Other _) => Value = default;
    }
}
