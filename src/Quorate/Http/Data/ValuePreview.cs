using System.Text.Json;

namespace Quorate.Http.Data;

/// <summary>Writes the size and the first bytes of a value, so that the size of a listing does not depend on its values.</summary>
internal static class ValuePreview
{
    public const int MaxBytes = 128;

    public static void Write(Utf8JsonWriter json, ReadOnlySpan<byte> start, int size)
    {
        json.WriteNumber("size", size);
        json.WriteBase64String("preview", start[..Math.Min(start.Length, MaxBytes)]);
    }
}
