using System.Globalization;
using Quorate.Protocols.AtomicCommit;

namespace Quorate.Commit;

/// <summary>Formats and parses the transaction names that resources see: at most 50 letters, digits and hyphens.</summary>
internal static class TransactionName
{
    private const string Prefix = "quorate";

    public static string Format(TransactionId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}-{id.Coordinator.Value}-{id.Run:x16}-{id.Number}");

    /// <summary>Parses a name. Returns null if Quorate did not create it.</summary>
    public static TransactionId? ParseId(string name)
    {
        string[] words = name.Split('-');
        if (words.Length != 4 || words[0] != Prefix)
            return null;
        if (!byte.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out byte coordinator))
            return null;
        if (!ulong.TryParse(words[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong run))
            return null;
        if (!ulong.TryParse(words[3], NumberStyles.None, CultureInfo.InvariantCulture, out ulong number))
            return null;
        var id = new TransactionId(new ReplicaId(coordinator), run, number);
        return Format(id) == name ? id : null;
    }
}
