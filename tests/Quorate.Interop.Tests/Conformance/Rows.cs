using System.Security.Cryptography;
using System.Text;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>
/// Defines all rows in the order of zookeeper.md §7. The README of this project lists the rows that are tested elsewhere.
/// </summary>
internal static partial class Rows
{
    public static readonly Row[] All =
    [
        .. Handshake,
        .. Frames,
        .. Paths,
        .. CreateModes,
        .. Containers,
        .. Versions,
        .. Children,
        .. Multis,
        .. MultiReads,
        .. OneShots,
        .. Persistent,
        .. SetWatchesRows,
        .. AccessLists,
        .. Auths,
        .. Quotas,
        .. Sessions,
        .. FourLetterWords,
    ];

    public static Row Of(string id) => All.Single(r => r.Id == id);

    private static readonly byte[] None = [];

    private static byte[] Bytes(string s) => Encoding.UTF8.GetBytes(s);

    // The digest scheme is defined with SHA-1 (zookeeper.md §2.5).
#pragma warning disable CA5350
    private static string Digest(string user, string password) =>
        user + ":" + Convert.ToBase64String(SHA1.HashData(Bytes(user + ":" + password)));
#pragma warning restore CA5350

    private static byte[] Joined(params byte[][] parts) => [.. parts.SelectMany(p => p)];

    private static Row Shared(string id, string what, Action<RowContext> script) => new(id, what, ServerKind.Shared, script);

    private static Row Slow(string id, string what, Action<RowContext> script) => new(id, what, ServerKind.Slow, script);

    private static Row Fresh(string id, string what, Action<RowContext> script) => new(id, what, ServerKind.Fresh, script);

    private static Row Quorum(string id, string what, Action<RowContext> script) => new(id, what, ServerKind.Quorum, script);

    private static Row Own(string id, string what, Action<RowContext> script) => new(id, what, ServerKind.Own, script);
}
