using Quorate.Runtime;
using Quorate.Runtime.Signatures;
using Quorate.Shell;

namespace Quorate.Commands;

/// <summary>The common keys file of members that all stand on this machine. For trying only: whoever has the machine has every vote.</summary>
internal static class LocalKeys
{
    public static bool AreNeededBy(string protocol) => GroupProtocol.Find(protocol, new AgreementOptions()) is { Keyed: true };

    /// <summary>Makes every member's key and directory, and the file that names them, unless it is there. Rules: what the group is formed with, for its whole life.</summary>
    public static void Make(string file, int count, string storage, Func<int, string> dataOf, Func<int, Address> dialledAt, params IReadOnlyList<string> rules)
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
