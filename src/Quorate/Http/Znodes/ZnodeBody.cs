using System.Text.Json;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>The JSON body of a request that changes a znode. A field that is absent is null.</summary>
internal sealed record ZnodeBody(byte[]? Data, ZnodeAcl[]? Acl)
{
    /// <summary>The leader compares all pairs of entries, so a longer list would delay its other clients.</summary>
    public const int MaxAclEntries = 1_000;

    /// <param name="digestOf">Turns USER:PASSWORD into the id of a digest entry.</param>
    public static ZnodeBody Parse(byte[] json, Func<string, string> digestOf)
    {
        var body = new ZnodeBody(null, null);
        if (json.Length == 0)
            return body;
        try
        {
            using var document = JsonDocument.Parse(json);
            foreach (var property in document.RootElement.EnumerateObject())
            {
                body = property.Name switch
                {
                    "base64" => body with { Data = property.Value.TryGetBytesFromBase64(out byte[]? data) ? data : throw Malformed() },
                    "acl" when property.Value.GetArrayLength() is > 0 and <= MaxAclEntries => body with
                    {
                        Acl = [.. property.Value.EnumerateArray().Select(entry => ParseEntry(entry, digestOf))],
                    },
                    _ => throw Malformed(),
                };
            }
            return body;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw Malformed(); // the parser's message could quote a password
        }
    }

    public static FormatException Malformed() =>
        new(
            "the body must be a JSON object with the data in \"base64\", "
                + $"or 1 to {MaxAclEntries} entries with \"scheme\", \"id\" and \"perms\" (0 to 31) in \"acl\""
        );

    private static ZnodeAcl ParseEntry(JsonElement json, Func<string, string> digestOf)
    {
        if (!json.GetProperty("perms").TryGetInt32(out int perms) || perms is < 0 or > TreePerms.All)
            throw Malformed();
        var entry = new ZnodeAcl(perms, json.GetProperty("scheme").GetString() ?? "", json.GetProperty("id").GetString() ?? "");
        if (json.TryGetProperty("password", out var password))
        {
            return entry.Scheme == "digest" && !entry.Id.Contains(':', StringComparison.Ordinal)
                ? entry with
                {
                    Id = digestOf($"{entry.Id}:{password.GetString()}"),
                }
                : throw new FormatException("an ACL entry with a password needs the scheme digest, and a user name without a colon");
        }
        return !entry.IsHidden
            ? entry
            : throw new FormatException(
                $"the ACL entry digest:{entry.Id} has a masked hash, which would lock its user out; specify the password or the hash"
            );
    }
}
