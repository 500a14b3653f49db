using System.Globalization;
using System.Text;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;

namespace Quorate;

/// <summary>Reads and writes the keys file that all members of a PBFT cluster share.</summary>
/// <remarks>
/// Each member has a line <c>ID HOST:PORT DIRECTORY KEY</c>, as printed by <c>quorate keys new</c>. The fields are the member's ID, peer
/// address, data directory ID (16 hexadecimal digits) and public key. A line <c>NAME=VALUE</c> sets one of the <see cref="GroupRules"/>.
/// Empty lines and text after # are ignored.
/// </remarks>
public static class KeysFile
{
    private const string Heading = "configuration";

    /// <summary>Formats the line that describes a member in a keys file.</summary>
    public static string LineOf(ConfiguredMember member) =>
        string.Create(CultureInfo.InvariantCulture, $"{member.Id.Value} {member.Address} {member.Directory:x16} {member.Key}");

    /// <summary>Returns whether a line sets a rule. The first field of a member's line never contains an equals sign.</summary>
    private static bool IsRule(string line) => SplitFields(line)[0].Contains('=', StringComparison.Ordinal);

    private static string[] SplitFields(string line) => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Formats the content of the keys file for a group.</summary>
    /// <remarks>
    /// The file lists the group's rules and initial members. It then lists the members after each membership change, because a joining
    /// member needs that history. Each of those lists starts with a line <c>configuration N behind POSITION</c>, which means that
    /// configuration N applies after that log position.
    /// </remarks>
    public static string Write(KeyedGroup group)
    {
        var text = new StringBuilder();
        foreach (string rule in group.Rules.Lines())
            text.Append(rule).Append('\n');
        foreach (var m in group.Formed.Members)
            text.Append(LineOf(m)).Append('\n');
        foreach (var e in group.Later)
        {
            text.Append(CultureInfo.InvariantCulture, $"{Heading} {e.Number} behind {e.Above}\n");
            foreach (var m in e.Configuration.Members)
                text.Append(LineOf(m)).Append('\n');
        }
        return text.ToString();
    }

    /// <summary>Parses the content of a keys file.</summary>
    /// <param name="text">The content.</param>
    /// <param name="protocol">The name of the group's protocol.</param>
    /// <param name="reason">The error, with a line number where one applies; empty on success.</param>
    /// <returns>
    /// The group, or <see langword="null"/> if the file is invalid or lists too few members to tolerate one faulty member.
    /// </returns>
    public static KeyedGroup? Parse(string text, string protocol, out string reason)
    {
        var sections = new List<(uint Number, long Above, List<ConfiguredMember> Members)> { (0, 0, []) };
        var rules = new GroupRules();
        int number = 0;
        foreach (string raw in text.TrimStart('\uFEFF').Split('\n'))
        {
            number++;
            string line = raw.Split('#')[0].Trim();
            if (line.Length == 0)
                continue;
            if (IsRule(line))
                rules = rules.With(line, out reason) ?? rules;
            else
                reason = line.StartsWith(Heading, StringComparison.Ordinal)
                    ? ReadHeading(line, sections)
                    : ReadMember(line, sections[^1].Members);
            if (reason.Length == 0)
                continue;
            reason = string.Create(CultureInfo.InvariantCulture, $"line {number}: {reason}");
            return null;
        }
        reason = sections.Select(s => KeyedGroup.RefusalOf(s.Members.Count)).FirstOrDefault(r => r is not null) ?? "";
        return reason.Length > 0
            ? null
            : new KeyedGroup(
                protocol,
                sections[0].Members,
                [
                    .. sections
                        .Skip(1)
                        .Select(s => new Electorate(
                            s.Number,
                            s.Above,
                            new ClusterConfiguration(s.Members, rule: new QuorumRule(QuorumKind.Byzantine))
                        )),
                ],
                rules
            );
    }

    private static string ReadHeading(string line, List<(uint Number, long Above, List<ConfiguredMember> Members)> sections)
    {
        string[] words = SplitFields(line);
        if (
            words is not [Heading, var n, "behind", var p]
            || !uint.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out uint number)
            || !long.TryParse(p, NumberStyles.None, CultureInfo.InvariantCulture, out long above)
        )
            return $"must be `{Heading} N behind POSITION`";
        var last = sections[^1];
        if (sections.Count > 1 && (number != last.Number + 1 || above <= last.Above))
            return "this configuration must have the next number, and a later position than the previous configuration";
        sections.Add((number, above, []));
        return "";
    }

    private static string ReadMember(string line, List<ConfiguredMember> members)
    {
        if ((ReadLine(line, out var member) ?? FindDuplicate(members, member!)) is { } wrong)
            return wrong;
        members.Add(member!);
        return "";
    }

    /// <summary>Parses one member's line, which must not contain a comment.</summary>
    /// <param name="line">The line.</param>
    /// <param name="member">The member, or <see langword="null"/> if the line is invalid.</param>
    /// <returns>An error, or <see langword="null"/> on success.</returns>
    public static string? ReadLine(string line, out ConfiguredMember? member)
    {
        member = null;
        string[] fields = SplitFields(line);
        if (fields.Length != 4)
            return "must be ID HOST:PORT DIRECTORY KEY, as `quorate keys new` prints it";
        if (!byte.TryParse(fields[0], NumberStyles.None, CultureInfo.InvariantCulture, out byte id) || id is 0 or 255)
            return $"'{fields[0]}' is not a valid id; it must be a number from 1 to 254";
        if (Address.Parse(fields[1], out string no) is not { } address)
            return $"'{fields[1]}' is not HOST:PORT: {no}";
        if (address.Port == 0)
            return $"'{fields[1]}': a member needs a fixed port, not 0";
        if (
            fields[2].Length != 16
            || !ulong.TryParse(fields[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong directory)
            || directory == 0
        )
            return $"'{fields[2]}' is not a valid directory id; it must be 16 hexadecimal digits";
        if (PublicKey.Parse(fields[3]) is not { } key || !MemberKey.IsOnCurve(key))
            return $"'{fields[3]}' is not a P-256 public key";
        member = new ConfiguredMember(new ReplicaId(id), directory, true, address.ToString(), Key: key);
        return null;
    }

    /// <summary>Rejects duplicates, which would give one member two votes.</summary>
    private static string? FindDuplicate(List<ConfiguredMember> members, ConfiguredMember member)
    {
        foreach (var other in members)
        {
            string? shared =
                other.Id == member.Id ? "the id"
                : other.Key == member.Key ? "the key"
                : other.Directory == member.Directory ? "the directory"
                : other.Address == member.Address ? "the address"
                : null;
            if (shared is not null)
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{shared} is already used by member {other.Id.Value}; it must be unique"
                );
        }
        return null;
    }
}
