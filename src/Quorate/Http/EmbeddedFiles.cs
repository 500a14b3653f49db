using System.Text;

namespace Quorate.Http;

/// <summary>Reads the files that are embedded in this assembly.</summary>
internal static class EmbeddedFiles
{
    public static string[] Names => typeof(EmbeddedFiles).Assembly.GetManifestResourceNames();

    public static string ReadText(string name) => Encoding.UTF8.GetString(Read(name));

    public static byte[] Read(string name)
    {
        using var stream = typeof(EmbeddedFiles).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is not in the assembly");
        byte[] bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
