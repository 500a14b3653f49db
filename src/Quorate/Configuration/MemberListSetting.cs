using System.Globalization;
using Quorate.Runtime.Membership;

namespace Quorate;

/// <summary>Parses the setting <c>members</c>.</summary>
internal static class MemberListSetting
{
    /// <summary>Returns why the list is invalid, or null. An empty list has only the member itself.</summary>
    public static string? Parse(QuorateOptions options, out List<(byte Id, string Address)> members)
    {
        members = [];
        string text = options.Members;
        string[] parts = SettingValues.SplitList(text);
        if (parts.Length == 0)
        {
            members.Add(((byte)options.Id, ""));
            return null;
        }
        foreach (string part in parts)
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (
                equals < 0
                || !byte.TryParse(part.AsSpan(0, equals), NumberStyles.None, CultureInfo.InvariantCulture, out byte id)
                || id is 0 or 255
            )
                return $"'{part}' is not ID=HOST:PORT with an id from 1 to 254";
            string address = part[(equals + 1)..];
            if (Address.Parse(address, out string reason) is not { } parsed)
                return $"'{part}': {reason}";
            if (parsed.Port == 0)
                return $"'{part}': a member needs a fixed port, not 0";
            foreach (var other in members)
            {
                if (other.Id == id)
                    return $"id {id.ToString(CultureInfo.InvariantCulture)} appears twice in {text}";
                if (other.Address == address)
                    return $"the address {address} appears twice in {text}";
            }
            members.Add((id, address));
        }
        if (WindowCapacity.ValidateCount(members.Count) is { } tooMany)
            return tooMany;
        if (members.Count > Limits.MaxVoters && !WindowCapacity.ShrinksWith(options.Protocol))
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{members.Count} members are listed, but at most {Limits.MaxVoters} may vote"
            );
        members.Sort((a, b) => a.Id.CompareTo(b.Id));
        return null;
    }
}
