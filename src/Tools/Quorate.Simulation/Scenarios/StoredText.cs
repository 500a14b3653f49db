using System.Text;

namespace Quorate.Simulation.Scenarios;

/// <summary>Finds and damages the place where a simulated disk stores a string.</summary>
internal static class StoredText
{
    /// <summary>Flips bits in every block near the text, so that neither header of its batch survives.</summary>
    public static void Ruin(SimDisk disk, string text)
    {
        var (path, offset) = Find(disk, "log", text);
        long block = offset / Limits.BlockBytes;
        for (long b = Math.Max(0, block - 1); b <= block + 1; b++)
        for (int sector = 0; sector < 8; sector++)
            disk.FlipBit(path, b * Limits.BlockBytes + sector * 512 + 20, 3);
    }

    /// <summary>Finds the last occurrence of a string in the log or snapshot files.</summary>
    public static (string Path, int Offset) Find(SimDisk disk, string where, string text)
    {
        string suffix =
            where == "log" ? ".segment"
            : where == "snapshot" ? ".snapshot"
            : throw new ScenarioException($"'{where}' is neither log nor snapshot");
        byte[] wanted = Encoding.UTF8.GetBytes(text);
        foreach (string path in disk.Paths.Reverse())
        {
            if (!path.EndsWith(suffix, StringComparison.Ordinal))
                continue;
            int at = disk.Peek(path).AsSpan().LastIndexOf(wanted);
            if (at >= 0)
                return (path, at);
        }
        throw new ScenarioException($"no {where} file contains '{text}'");
    }
}
