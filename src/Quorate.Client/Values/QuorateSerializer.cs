using System.Buffers;

namespace Quorate;

/// <summary>Converts values to and from bytes in place of System.Text.Json. Implementations must be thread-safe.</summary>
public abstract class QuorateSerializer
{
    /// <summary>Serializes a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="target">The buffer that receives the bytes.</param>
    public abstract void Serialize<T>(T value, IBufferWriter<byte> target);

    /// <summary>Deserializes a value.</summary>
    /// <param name="source">The stored bytes. They are valid only until this method returns.</param>
    /// <returns>The value.</returns>
    public abstract T Deserialize<T>(in ReadOnlySequence<byte> source);
}
