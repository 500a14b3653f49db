using System.Globalization;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;

namespace Quorate.Hosting;

/// <summary>A member's own key, and the group from the shared keys file, which must list that key.</summary>
internal sealed record KeyedIdentity(KeyedGroup Group, MemberKey Key, Signer Self)
{
    /// <summary>Loads and cross-checks the keys. Throws <see cref="QuorateConfigurationException"/> or a StorageRefusal.</summary>
    public static KeyedIdentity Open(QuorateOptions options)
    {
        var group = ReadGroup(options);
        var self = group.Latest.Find(new ReplicaId((byte)options.Id))
            ?? throw new QuorateConfigurationException(
                string.Create(CultureInfo.InvariantCulture, $"keys: {options.Keys} has no line for member {options.Id}")
            );
        var key = MemberKey.Read(options.Data);
        return key.Public == self.Key
            ? new KeyedIdentity(group, key, new Signer(self.Id, self.Directory))
            : throw new QuorateConfigurationException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"keys: {options.Keys} has a key for member {options.Id} that does not match {MemberKey.PathIn(options.Data)}"
                )
            );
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
