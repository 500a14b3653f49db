using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Where a member listens for the others, and where they dial it. A member that is started again needs no list: its directory knows the
/// configuration, and that says where it is (storage.md §6.4).
/// </summary>
internal readonly record struct OwnPlace(string Address, string? Listens, bool Recorded)
{
    /// <param name="options">The data directory, for what is said.</param>
    /// <param name="listed">Where the list of this member's settings has it; empty: it has no list.</param>
    /// <param name="asked">Where the settings say that it listens; null: they do not.</param>
    /// <param name="recorded">The newest configuration that the directory knows; null before formation.</param>
    public static OwnPlace Of(StorageOptions options, string listed, string? asked, ClusterConfiguration? recorded)
    {
        string known = recorded?.Find(options.Self)?.Address ?? "";
        string address = listed.Length > 0 ? listed : known;
        if (asked is not null || listed.Length > 0 || known.Length > 0)
            return new OwnPlace(address, asked ?? (listed.Length > 0 ? null : known), asked is null);
        if (recorded is { Members.Length: > 1 } && recorded.Find(options.Self) is not null)
            throw new StorageRefusal($"{options.DataDirectory} belongs to a cluster of {recorded.Members.Length} members, but does not "
                + "record this member's peer address: specify --peer HOST:PORT, or --members with all of them");
        return new OwnPlace("", null, false);
    }

    /// <summary>Listens; returns the bound address, empty when nobody dials this member. <paramref name="alone"/>: nobody does yet, so
    /// that it can do without.</summary>
    public string Open(Mesh mesh, bool alone, INotes notes)
    {
        if (Listens is not { Length: > 0 } place) return "";
        try
        {
            return mesh.Listen(place);
        }
        catch (NetworkException no) when (Recorded)
        {
            string line = $"{no.Message}; the recorded configuration lists this member at {place}. If it has moved, specify its new "
                + "address with --peer HOST:PORT";
            if (!alone) throw new StorageRefusal(line);
            notes.Note(NoteKind.Setting, 2, line + ". Until then no other member can join it");
            return "";
        }
    }
}
