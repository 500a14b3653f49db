using System.Globalization;
using System.Text;

namespace Quorate.Protocols.Gossip;

/// <summary>
/// Identifies a peer: a member by its ID (1 to 254), or a client by a random number chosen at startup. Zero means no peer.
/// </summary>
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
    /// Nobody speaks so often between two messages. A larger step is a damaged or forged number, and at the top no refutation is possible
    /// any more (rule 13).
    /// </summary>
    public const uint MaxStep = 1 << 20;

    public Incarnation Next => new(Start, Counter + 1);

    /// <summary>Whether a peer that was at <paramref name="known"/> can have come here.</summary>
    public bool CanFollow(Incarnation known) =>
        Start <= known.Start ? Start < known.Start || Counter <= known.Counter || Counter - known.Counter <= MaxStep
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

    /// <summary>It did not answer; it may refute that.</summary>
    Suspect,

    /// <summary>It did not refute in time.</summary>
    Dead,

    /// <summary>It said so itself.</summary>
    Left,
}

/// <summary>Specifies whether a peer is a member or a client.</summary>
internal enum PeerKind : byte
{
    Member = 1,
    Client,
}

/// <summary>The metadata that a peer publishes about itself. Other peers never change it.</summary>
/// <param name="Kind">Member or client.</param>
/// <param name="Address">A member's, for clients; a client's as its member sees it.</param>
/// <param name="Version">Of its software.</param>
/// <param name="Labels">zone=a, and whatever else is said of where it stands.</param>
/// <param name="Load">0 to 255. A change of the load alone waits for its turn (rule 14).</param>
/// <param name="Name">For people.</param>
internal sealed record PeerProperties(
    PeerKind Kind, string Address, string Version = "", string Labels = "", byte Load = 0, string Name = "")
{
    /// <summary>UTF-8 bytes of each text.</summary>
    public const int MaxTextBytes = 255;

    /// <summary>The text, or as much of its beginning as fits.</summary>
    public static string Fit(string text)
    {
        int length = Math.Min(text.Length, MaxTextBytes); // a character has at least one byte; this bounds the loop
        while (Encoding.UTF8.GetByteCount(text.AsSpan(0, length)) > MaxTextBytes) length--;
        return length < text.Length && char.IsHighSurrogate(text[length - 1]) ? text[..(length - 1)] : text[..length];
    }

    /// <summary>Refuses what does not fit into a message.</summary>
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
