using Quorate.Hosting;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Shell;

/// <summary>Makes what the others will know a member by, before its first start: an identity with a directory's id, and a key.</summary>
public static class NewMember
{
    /// <summary>
    /// Throws <see cref="QuorateConfigurationException"/> with one clear line when the directory is somebody's already: neither is ever
    /// replaced.
    /// </summary>
    /// <param name="id">The member's number.</param>
    /// <param name="data">Its data directory.</param>
    /// <param name="storage">disk or mapped, as it will be served.</param>
    /// <param name="peer">Where the others will reach it.</param>
    public static ConfiguredMember Create(byte id, string data, string storage, Address peer)
    {
        var self = new ReplicaId(id);
        try
        {
            MemberKey.RefuseAnother(data); // before anything is made
            using var disk = new FileDisk(static () => { });
            var level = Enum.Parse<StorageLevel>(storage, ignoreCase: true);
            var options = new StorageOptions { DataDirectory = Path.GetFullPath(data), Self = self, Level = level };
            ulong directory = MemberStore.Prepare(disk, options, new SystemSeed());
            return new ConfiguredMember(self, directory, true, peer.ToString(), Key: MemberKey.Create(data).Public);
        }
        catch (Exception error) when (error is StorageRefusal or DiskException)
        {
            throw new QuorateConfigurationException(error.Message, error);
        }
    }
}
