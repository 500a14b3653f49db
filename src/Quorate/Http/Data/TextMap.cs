using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>A map as the command line and HTTP use it: values are bytes, and keys of any type are written as text.</summary>
internal sealed record TextMap(DataRows Rows, KeyFormat<string> Keys)
{
    public ConnectedMap<string, byte[]> All => new(Rows.Client, Rows, Keys, KeyRange.All);

    /// <summary>Gets whether the key type is only the default, because the map is empty or has not recorded one.</summary>
    private bool IsKeyTypeAssumed { get; init; }

    public ConnectedMapHistory<string, byte[]> History => new(Rows, Keys, KeyRange.All);

    /// <summary>Gets the status of the history. With a key, only the partition of that key has to be available.</summary>
    public Task<MapHistoryStatus?> GetHistoryStatusAsync(string? key, CancellationToken cancellationToken) =>
        History.GetStatusOfKeyAsync(key is null ? null : Keys.BytesOf(key), cancellationToken);

    /// <summary>Gets this map with the key type of its newest recorded change, unless the type is known otherwise.</summary>
    public async Task<TextMap> WithKeysOfHistoryAsync(CancellationToken cancellationToken)
    {
        if (!IsKeyTypeAssumed)
            return this;
        try
        {
            await foreach (var (_, newest) in HistoryPages.ReadAsync(Rows, null, [], cancellationToken).ConfigureAwait(false))
                return newest.Change.Family is { IsKnown: true } family ? new(Rows, TextKeys.Of(family)) : this;
            return this;
        }
        catch (QuorateNotAllowedException)
        {
            return this; // a user who may only write can still purge
        }
    }

    /// <summary>Opens a map with the key type that the caller has named, or else with the one that the map has recorded.</summary>
    /// <exception cref="FormatException">The key type is not known, or differs from the recorded one.</exception>
    /// <param name="keyType">The caller's key type, or an empty string.</param>
    /// <param name="option">The name of the option that sets the key type, for messages.</param>
    /// <param name="key">The key that the caller will use, if any. Its partition is asked for the key type first.</param>
    public static async Task<TextMap> OpenAsync(
        QuorateGroup group,
        string name,
        string keyType,
        string option,
        CancellationToken cancellationToken,
        string key = ""
    )
    {
        var rows = (group as ConnectedGroup ?? ((ConnectedClient)group).DefaultGroup).RowsOf(PrimitiveKind.Map, name);
        var named = keyType.Length > 0 ? TextKeys.Of(keyType) : null;
        var (recorded, isText) = await KeyFamilyQuery.RunAsync(rows, key, named, cancellationToken).ConfigureAwait(false);
        if (named is { Family.IsKnown: true } && recorded.IsKnown && named.Family != recorded)
            throw new FormatException($"the keys of {rows} are of type {recorded}, not {named.Family}: omit {option}");
        if (named is null && !recorded.IsKnown && !isText)
            throw new FormatException(
                $"the keys of {rows} are not strings, and their type is not recorded: set {option} to {TextKeys.Types}"
            );
        return new(rows, named ?? TextKeys.Of(recorded.IsKnown ? recorded : KeyFamily.String))
        {
            IsKeyTypeAssumed = named is null && !recorded.IsKnown,
        };
    }

    /// <summary>Gets the keys that begin with a prefix, which only strings and bytes have.</summary>
    public KeyRange RangeOf(string prefix) =>
        prefix.Length == 0 ? KeyRange.All
        : Keys is not TextKeys ? KeyRange.WithPrefix(Keys.BytesOf(prefix))
        : throw new FormatException($"cannot filter by prefix: the keys of {Rows} are of type {Keys.Family}, not string");

    /// <summary>Gets the view of the keys that begin with a prefix, from a first key on. Either may be empty.</summary>
    public ConnectedMap<string, byte[]> Part(string prefix, string first = "") =>
        new(Rows.Client, Rows, Keys, first.Length > 0 ? RangeOf(prefix).From(Keys.BytesOf(first)) : RangeOf(prefix));
}
