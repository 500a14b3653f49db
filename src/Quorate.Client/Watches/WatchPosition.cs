using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Client;
using Quorate.Client.Core;

namespace Quorate;

/// <summary>
/// Represents the place after an event of a watch, from which a watch of the same data can resume in any process. To store it, call
/// <see cref="ToString"/> and <see cref="Parse(string)"/>, or serialize it as JSON.
/// </summary>
[JsonConverter(typeof(Converter))]
public sealed class WatchPosition : IEquatable<WatchPosition>, IParsable<WatchPosition>
{
    internal WatchPosition(ulong cluster, uint subject, FollowCursor[] cursors)
    {
        Cluster = cluster;
        Subject = subject;
        Cursors = cursors;
    }

    internal ulong Cluster { get; }

    /// <summary>Gets the checksum of the group, the primitive and the range that are watched.</summary>
    internal uint Subject { get; }

    /// <summary>Gets one cursor for each partition. There are none until the existing entries have been reported.</summary>
    internal FollowCursor[] Cursors { get; }

    /// <summary>Converts the result of <see cref="ToString"/> to a position.</summary>
    /// <param name="s">The string.</param>
    /// <exception cref="FormatException">The string is not a position.</exception>
    public static WatchPosition Parse(string s)
    {
        ArgumentNullException.ThrowIfNull(s);
        return PositionText.Parse(s)
            ?? throw new FormatException("The string is not a watch position. Pass the complete position that a watch has reported.");
    }

    /// <summary>Converts the result of <see cref="ToString"/> to a position.</summary>
    /// <param name="s">The string.</param>
    /// <param name="result">The position, or <see langword="null"/> if the string is not one.</param>
    /// <returns><see langword="true"/> if the string is a position.</returns>
    public static bool TryParse([NotNullWhen(true)] string? s, [NotNullWhen(true)] out WatchPosition? result) =>
        (result = s is null ? null : PositionText.Parse(s)) is not null;

    static WatchPosition IParsable<WatchPosition>.Parse(string s, IFormatProvider? provider) => Parse(s);

    static bool IParsable<WatchPosition>.TryParse(
        [NotNullWhen(true)] string? s,
        IFormatProvider? provider,
        [MaybeNullWhen(false)] out WatchPosition result
    ) => TryParse(s, out result);

    /// <summary>Returns the position as an opaque string of ASCII letters, digits, hyphens and underscores.</summary>
    public override string ToString() => PositionText.Format(this);

    /// <inheritdoc/>
    public bool Equals(WatchPosition? other) =>
        other is not null && Cluster == other.Cluster && Subject == other.Subject && Cursors.AsSpan().SequenceEqual(other.Cursors);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as WatchPosition);

    /// <inheritdoc/>
    public override int GetHashCode() => Cursors.Aggregate(Subject.GetHashCode(), HashCode.Combine);

    /// <summary>Computes the subject of a watch, and checks that a position belongs to it.</summary>
    internal static uint SubjectOf(DataRows rows, KeyRange range, WatchPosition? after)
    {
        var w = new ByteWriter();
        w.Text(rows.Client.Group.Name.ToUpperInvariant());
        w.Byte((byte)rows.Kind);
        w.Sized(rows.NameBytes);
        w.Sized(range.First);
        w.Sized(range.End);
        uint subject = Crc32C.Of(w.Written);
        return after is null || after.Subject == subject
            ? subject
            : throw new ArgumentException(
                $"Cannot resume the watch of {rows}: the position belongs to another group, name or range of keys.",
                nameof(after)
            );
    }

    internal sealed class Converter : JsonConverter<WatchPosition>
    {
        public override WatchPosition Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            TryParse(reader.GetString(), out var position) ? position : throw new JsonException("The value is not a watch position.");

        public override void Write(Utf8JsonWriter writer, WatchPosition value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
