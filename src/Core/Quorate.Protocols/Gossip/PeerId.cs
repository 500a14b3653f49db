using System.Globalization;
using System.Text;

namespace Quorate.Protocols.Gossip;

/// <summary>Identifies a member by its ID (1 to 254), or a client by a random number chosen at startup. Zero means no peer.</summary>
internal readonly record struct PeerId(ulong Value) : IComparable<PeerId>
{
    public static PeerId None => default;

    public bool IsNone => Value == 0;

    public int CompareTo(PeerId other) => Value.CompareTo(other.Value);

    public override string ToString() => "p" + Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>
/// Orders all updates about one peer. Only that peer increments it (rule 1): <paramref name="Start"/> at each process start, and
/// <paramref name="Counter"/> at each refutation or property change.
/// </summary>
internal readonly record struct Incarnation(uint Start, uint Counter) : IComparable<Incarnation>
{
    /// <summary>
    /// The largest plausible increase between two messages. A larger one is corrupt or forged, and the maximum value could never be refuted
    /// (rule 13).
    /// </summary>
    public const uint MaxStep = 1 << 20;

    public Incarnation Next => new(Start, Counter + 1);

    /// <summary>Returns whether a peer could plausibly have advanced from <paramref name="known"/> to this incarnation.</summary>
    public bool CanFollow(Incarnation known) =>
        Start <= known.Start
            ? Start < known.Start || Counter <= known.Counter || Counter - known.Counter <= MaxStep
            : Start - known.Start <= MaxStep && Counter <= MaxStep;

    public int CompareTo(Incarnation other) => Start != other.Start ? Start.CompareTo(other.Start) : Counter.CompareTo(other.Counter);

    public static bool operator <(Incarnation a, Incarnation b) => a.CompareTo(b) < 0;

    public static bool operator >(Incarnation a, Incarnation b) => a.CompareTo(b) > 0;

    public static bool operator <=(Incarnation a, Incarnation b) => a.CompareTo(b) <= 0;

    public static bool operator >=(Incarnation a, Incarnation b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Start}.{Counter}");
}

/// <summary>The presumed state of a peer. Within one incarnation, a higher value overrides a lower one (rule 2).</summary>
internal enum PeerState : byte
{
    Alive = 1,

    /// <summary>The peer did not reply to a probe. It can still refute the suspicion.</summary>
    Suspect,

    /// <summary>The peer did not refute a suspicion in time.</summary>
    Dead,

    /// <summary>The peer announced its departure.</summary>
    Left,
}

/// <summary>Specifies whether a peer is a member or a client.</summary>
internal enum PeerKind : byte
{
    Member = 1,
    Client,
}

/// <summary>
/// The metadata that a peer publishes about itself, which other peers never change. Address is a member's address for clients, or a
/// client's as seen by its member. Labels describe the location, such as zone=a. Changes of Load alone are rate-limited (rule 14).
/// </summary>
internal sealed record PeerProperties(
    PeerKind Kind,
    string Address,
    string Version = "",
    string Labels = "",
    byte Load = 0,
    string Name = ""
)
{
    /// <summary>The maximum size of each string in UTF-8 bytes.</summary>
    public const int MaxTextBytes = 255;

    /// <summary>Truncates a string to the maximum size.</summary>
    public static string Fit(string text)
    {
        int length = Math.Min(text.Length, MaxTextBytes); // a character has at least one byte; this bounds the loop
        while (Encoding.UTF8.GetByteCount(text.AsSpan(0, length)) > MaxTextBytes)
            length--;
        return length < text.Length && char.IsHighSurrogate(text[length - 1]) ? text[..(length - 1)] : text[..length];
    }

    /// <summary>Throws if a string is too long for a message.</summary>
    public void Check()
    {
        Check(Address, "address");
        Check(Version, "version");
        Check(Labels, "labels");
        Check(Name, "name");
    }

    private static void Check(string text, string what)
    {
        int bytes = Encoding.UTF8.GetByteCount(text);
        if (bytes > MaxTextBytes)
            throw new ArgumentException($"the peer's {what} is {bytes} bytes, but the limit is {MaxTextBytes}: shorten it");
    }
}
