namespace Quorate.TestKit;

/// <summary>Locates files in the checkout from which the tests were built.</summary>
public static class Checkout
{
    /// <summary>Gets the directory that contains Quorate.slnx.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>Returns the full path for a path that is relative to <see cref="Root"/>.</summary>
    public static string PathOf(string relativePath) => Path.Join(Root, relativePath);

    private static string FindRoot()
    {
        for (var directory = new DirectoryInfo(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
            if (File.Exists(Path.Join(directory.FullName, "Quorate.slnx")))
                return directory.FullName;
        throw new InvalidOperationException($"No directory above {AppContext.BaseDirectory} contains Quorate.slnx.");
    }
}
