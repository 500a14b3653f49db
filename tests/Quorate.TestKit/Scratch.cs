namespace Quorate.TestKit;

/// <summary>Provides temporary directories that are removed when the test process exits, unless QUORATE_TEST_KEEP is set.</summary>
public static class Scratch
{
    private static readonly bool s_keep = Environment.GetEnvironmentVariable("QUORATE_TEST_KEEP") is not null;
    private static readonly string s_root = CreateRoot();
    private static int s_count;

    /// <summary>Creates an empty directory. For large files, use a <see cref="TemporaryDirectory"/>, which is removed sooner.</summary>
    public static string NewDirectory(string prefix = "test") =>
        Directory.CreateDirectory(Path.Join(s_root, $"{prefix}{Interlocked.Increment(ref s_count)}")).FullName;

    /// <summary>Removes a directory with its contents, unless QUORATE_TEST_KEEP is set.</summary>
    public static void Remove(string directory)
    {
        if (!s_keep && Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    private static string CreateRoot()
    {
        string root = Directory.CreateTempSubdirectory("quorate-tests-").FullName;
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            ChildProcess.DisposeAll();
            Remove(root);
        };
        return root;
    }
}
