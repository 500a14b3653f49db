using System.Globalization;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;

namespace Quorate.Hosting;

/// <summary>
/// A member's place in a group with keys: the group as the common file says it, and the own key, which that file must name.
/// </summary>
internal sealed record KeyedPlace(KeyedGroup Group, MemberKey Key, Signer Self)
{
    /// <summary>Throws <see cref="QuorateConfigurationException"/> or a StorageRefusal with one clear line.</summary>
    public static KeyedPlace Open(QuorateOptions options)
    {
        var group = ReadGroup(options);
        var self = group.Latest.Find(new ReplicaId((byte)options.Id))
            ?? throw new QuorateConfigurationException(string.Create(CultureInfo.InvariantCulture,
                $"keys: {options.Keys} has no line for member {options.Id}"));
        var key = MemberKey.Read(options.Data);
        return key.Public == self.Key ? new KeyedPlace(group, key, new Signer(self.Id, self.Directory))
            : throw new QuorateConfigurationException(string.Create(CultureInfo.InvariantCulture,
                $"keys: {options.Keys} has another key for member {options.Id} than {MemberKey.PathIn(options.Data)}"));
    }

    /// <summary>Reads the keys file. Throws <see cref="QuorateConfigurationException"/> if it cannot be used.</summary>
    public static KeyedGroup ReadGroup(QuorateOptions options)
    {
        string text;
        try
        {
            text = File.ReadAllText(options.Keys);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            throw new QuorateConfigurationException($"keys: {no.Message}", no);
        }
        return KeysFile.Parse(text, options.Protocol, out string reason)
            ?? throw new QuorateConfigurationException($"keys: {options.Keys}: {reason}");
    }
}
