using System.Text;

namespace Quorate.Wire;

/// <summary>The process in which a client runs, as the client reports it (<see cref="ClientFrame.Introduce"/>).</summary>
/// <param name="Application">The name of the program.</param>
/// <param name="Id">The id of the process.</param>
/// <param name="Client">A random number that all sessions of one client share.</param>
internal sealed record ClientProcess(string Application, int Id, ulong Client)
{
    /// <summary>Longer names are truncated, so that the descriptions of a page of sessions fit into one response.</summary>
    public const int MaxApplicationBytes = 96;

    public static ClientProcess Unknown { get; } = new("", 0, 0);

    public static ClientProcess Read(ref ByteReader r) => new(Truncate(r.Text()), r.Int32(), r.UInt64());

    public void Write(ByteWriter into)
    {
        into.Text(Truncate(Application));
        into.Int32(Id);
        into.UInt64(Client);
    }

    private static string Truncate(string name)
    {
        Encoding.UTF8.GetEncoder().Convert(name, stackalloc byte[MaxApplicationBytes], flush: true, out int chars, out _, out _);
        return name[..chars];
    }
}
