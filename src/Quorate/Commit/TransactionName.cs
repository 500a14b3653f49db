using System.Globalization;
using Quorate.Protocols.AtomicCommit;

namespace Quorate.Commit;

/// <summary>Formats and parses the transaction names that resources see: at most 50 letters, digits and hyphens.</summary>
internal static class TransactionName
{
    private const string Begin = "quorate";

    public static string Of(TransactionId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{Begin}-{id.Coordinator.Value}-{id.Run:x16}-{id.Number}");

    /// <summary>Parses a name. Returns null if Quorate did not create it.</summary>
    public static TransactionId? Read(string name)
    {
        string[] words = name.Split('-');
        if (words.Length != 4 || words[0] != Begin) return null;
        if (!byte.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out byte coordinator)) return null;
        if (!ulong.TryParse(words[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong run)) return null;
        if (!ulong.TryParse(words[3], NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)) return null;
        var id = new TransactionId(new ReplicaId(coordinator), run, number);
        return Of(id) == name ? id : null;
    }
}
