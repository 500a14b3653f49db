using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Validates, splits and hashes paths (zookeeper.md §2.1). Paths are UTF-8 as received; invalid bytes count as U+FFFD, which is illegal.
/// </summary>
internal static class TreePaths
{
    /// <summary>The hash of the root. A child's hash combines its parent's hash and its name, so it needs no full path.</summary>
    public const ulong RootHash = 0x5175_6F72_6174_6521;

    public static ulong ChildHash(ulong parent, ReadOnlySpan<byte> name) => Hash64.Of(name, parent);

    /// <summary>Hashes a path. Returns false if it lacks the leading slash or has an empty component. "" and "/" are the root.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static bool TryHash(ReadOnlySpan<byte> path, out ulong hash)
    {
        hash = RootHash;
        if (IsRoot(path))
            return true;
        if (path[0] != '/')
            return false;
        for (int slash = 0, end; slash < path.Length; slash = end)
        {
            end = EndOfName(path, slash);
            if (end == slash + 1)
                return false;
            hash = ChildHash(hash, path[(slash + 1)..end]);
        }
        return true;
    }

    /// <summary>
    /// Finds the end of the name that follows a slash. One request can have 500,000 names, and the framework's search is several times
    /// slower on a new member, while the runtime profiles it.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int EndOfName(ReadOnlySpan<byte> path, int slash)
    {
        int end = slash + 1;
        while (end < path.Length && path[end] != '/')
            end++;
        return end;
    }

    public static bool IsRoot(ReadOnlySpan<byte> path) => path.Length == 0 || (path.Length == 1 && path[0] == '/');

    /// <summary>Returns the parent's path, which is empty for a child of the root.</summary>
    public static ReadOnlySpan<byte> Parent(ReadOnlySpan<byte> path) => path[..path.LastIndexOf((byte)'/')];

    /// <summary>Returns the parent's path as events show it, with "/" for the root.</summary>
    public static ReadOnlySpan<byte> EventParent(ReadOnlySpan<byte> path)
    {
        int slash = path.LastIndexOf((byte)'/');
        return slash == 0 ? path[..1] : path[..slash];
    }

    public static ReadOnlySpan<byte> Name(ReadOnlySpan<byte> path) => path[(path.LastIndexOf((byte)'/') + 1)..];

    /// <summary>Checks whether a path is a built-in node, which cannot be deleted.</summary>
    public static bool IsSpecial(ReadOnlySpan<byte> path) =>
        path.SequenceEqual("/"u8)
        || path.SequenceEqual("/zookeeper"u8)
        || path.SequenceEqual("/zookeeper/quota"u8)
        || path.SequenceEqual("/zookeeper/config"u8);

    /// <summary>Validates a path like ZooKeeper's PathUtils.validatePath.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static bool IsValid(ReadOnlySpan<byte> path)
    {
        if (path.IsEmpty || path[0] != '/')
            return false;
        if (path.Length == 1)
            return true;
        int start = 1;
        for (int i = 1; i < path.Length; i++)
        {
            byte b = path[i];
            if (b == '/')
            {
                if (!IsComponent(path[start..i]))
                    return false;
                start = i + 1;
            }
            else if (b is < 0x20 or 0x7f)
                return false;
            else if (b >= 0x80)
            {
                if (Rune.DecodeFromUtf8(path[i..], out var rune, out int used) != OperationStatus.Done || !IsAllowed(rune.Value))
                    return false;
                i += used - 1;
            }
        }
        return IsComponent(path[start..]);
    }

    private static bool IsComponent(ReadOnlySpan<byte> name) => name is not ([] or [(byte)'.'] or [(byte)'.', (byte)'.']);

    // Above the BMP Java sees two surrogates, and refuses them.
    private static bool IsAllowed(int c) => c is > 0x9f and < 0xd800 or > 0xf8ff and < 0xfff0;
}
