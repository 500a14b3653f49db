using Quorate.Runtime;
using Quorate.Runtime.Signatures;
using Quorate.Shell;

namespace Quorate.Commands;

/// <summary>Creates the shared keys file of a local pbft cluster. For testing only, because one machine holds every key.</summary>
internal static class LocalKeys
{
    public static bool AreNeededBy(string protocol) => GroupProtocol.Find(protocol, new AgreementOptions()) is { Keyed: true };

    /// <summary>Creates each member's key and directory and the keys file, unless it exists. The rules are fixed at bootstrap.</summary>
    public static void Create(string file, int count, string storage, Func<int, string> dataOf, Func<int, Address> dialledAt, params IReadOnlyList<string> rules)
    {
        foreach (string rule in rules)
            if (new GroupRules().With(rule, out string reason) is null) throw new CommandException(reason);
        if (File.Exists(file))
        {
            string[] lines = File.ReadAllLines(file);
            if (rules.FirstOrDefault(r => !lines.Contains(r)) is { } other) throw new CommandException($"{other}: the group of {file} was formed without it");
            return;
        }
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        try
        {
            string part = file + ".part";
            File.WriteAllLines(part, rules.Concat(Enumerable.Range(0, count).Select(i => KeysFile.LineOf(NewMember.Create((byte)(i + 1), dataOf(i), storage, dialledAt(i))))));
            File.Move(part, file);
        }
        catch (QuorateConfigurationException error)
        {
            throw new CommandException(error.Message);
        }
    }
}
