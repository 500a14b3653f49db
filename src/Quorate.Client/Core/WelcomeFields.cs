using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The fields of a successful <see cref="MemberFrame.Welcome"/>. Those that an older member omits have their defaults.</summary>
internal readonly ref struct WelcomeFields
{
    /// <summary>Reads the fields after the reason. The reader fails if they are malformed.</summary>
    public WelcomeFields(scoped ref ByteReader r)
    {
        Session = r.Int64();
        Password = (r.UInt64(), r.UInt64());
        TimeoutMicros = r.Int32() * Instant.MicrosPerMilli;
        Zxid = r.Int64();
        LastApplied = r.Int64();
        Answers = r;
        for (int left = r.Count(20); left > 0 && r.Ok; left--)
        {
            r.Bytes(2 * sizeof(long));
            r.Sized();
        }
        Addresses = r.Text();
        Cluster = ClusterIds.Read(ref r);
        CanMultiplex = !r.AtEnd && r.Byte() != 0;
        Features = r.AtEnd ? default : (TypedFeatures)r.Byte();
        IdlePauseMicros = r.AtEnd ? 0 : Math.Max(0, r.Int32()) * Instant.MicrosPerMilli;
        Label = ClusterLabel.Read(ref r);
    }

    public long Session { get; }
    public (ulong Low, ulong High) Password { get; }
    public long TimeoutMicros { get; }
    public long Zxid { get; }

    /// <summary>Gets the number of the last command that took effect.</summary>
    public long LastApplied { get; }

    /// <summary>Gets a reader at the list of unconfirmed answers.</summary>
    public ByteReader Answers { get; }

    public string Addresses { get; }
    public ulong Cluster { get; }
    public bool CanMultiplex { get; }
    public TypedFeatures Features { get; }
    public long IdlePauseMicros { get; }
    public ClusterLabel? Label { get; }
}
