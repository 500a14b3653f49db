namespace Quorate.Style;

/// <summary>The checkout that these tests judge: its root, and the sources in it.</summary>
public static class House
{
    public static string Root { get; } = FindRoot();

    public static string PathOf(params string[] parts) => Path.Combine([Root, .. parts]);

    /// <summary>Every C# source below a folder of the checkout, with its path from the root; what builds wrote is left out.</summary>
    public static IReadOnlyList<Source> Sources(string folder)
    {
        var found = new List<Source>();
        if (!Directory.Exists(PathOf(folder)))
            return found;
        foreach (string path in Directory.EnumerateFiles(PathOf(folder), "*.cs", SearchOption.AllDirectories))
        {
            string name = Path.GetRelativePath(Root, path).Replace('\\', '/');
            if (IsBuilt(name))
                continue;
            found.Add(new Source(name, File.ReadAllText(path)));
        }
        found.Sort((a, b) => string.CompareOrdinal(a.Name, b.Name));
        return found;
    }

    /// <summary>The files with one of these endings below a folder of the checkout; "" for the root alone, without its folders.</summary>
    public static IEnumerable<Source> Files(string folder, params string[] endings)
    {
        if (!Directory.Exists(PathOf(folder)))
            yield break;
        var option = folder.Length == 0 ? SearchOption.TopDirectoryOnly : SearchOption.AllDirectories;
        foreach (string path in Directory.EnumerateFiles(PathOf(folder), "*", option).Order(StringComparer.Ordinal))
        {
            string name = Path.GetRelativePath(Root, path).Replace('\\', '/');
            if (!endings.Contains(Path.GetExtension(name)) || IsBuilt(name))
                continue;
            yield return new Source(name, File.ReadAllText(path));
        }
    }

    /// <summary>The text of a file of the checkout; empty for a folder, null when there is neither.</summary>
    public static string? Read(string name)
    {
        string path = PathOf(name.Split('/'));
        return File.Exists(path) ? File.ReadAllText(path)
            : Directory.Exists(path) ? ""
            : null;
    }

    private static bool IsBuilt(string name) =>
        name.Contains("/obj/", StringComparison.Ordinal) || name.Contains("/bin/", StringComparison.Ordinal);

    private static string FindRoot()
    {
        for (string? at = AppContext.BaseDirectory; at is not null; at = Path.GetDirectoryName(at))
            if (File.Exists(Path.Combine(at, "Quorate.slnx")))
                return at;
        throw new InvalidOperationException("The tests do not stand in a checkout: no Quorate.slnx above " + AppContext.BaseDirectory);
    }
}

/// <summary>A file and its text.</summary>
public sealed record Source(string Name, string Text)
{
    public string[] Folders => Name.Split('/')[..^1];

    public bool IsIn(string folder) => Name.StartsWith(folder, StringComparison.Ordinal);
}

/// <summary>A rule that is broken: where, and by what.</summary>
public sealed record Breach(string Where, string What)
{
    public override string ToString() => Where + ": " + What;
}

public static class Verdict
{
    /// <summary>Fails with every breach on a line of its own.</summary>
    public static void None(IReadOnlyCollection<Breach> breaches) =>
        Assert.True(breaches.Count == 0, string.Join('\n', breaches.Select(b => b.ToString()).Prepend("")));
}
