using System.Globalization;

namespace Quorate.Wire;

/// <summary>
/// Encodes the cluster id in every handshake response. Its Text field has 16 hexadecimal digits, because clients of earlier releases
/// may decode the rest of a refusal as text.
/// </summary>
internal static class ClusterIds
{
    public static string Format(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    public static void Write(ByteWriter into, ulong id) => into.Text(Format(id));

    /// <returns>The id, or 0 if the member runs an older release or belongs to no cluster yet.</returns>
    public static ulong Read(ref ByteReader r) =>
        !r.AtEnd && ulong.TryParse(r.Sized(), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : 0;
}
