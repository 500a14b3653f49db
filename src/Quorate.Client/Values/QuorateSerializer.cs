using System.Buffers;

namespace Quorate;

/// <summary>Makes values into bytes and back. Called from any thread, also from several at once.</summary>
public abstract class QuorateSerializer
{
    public abstract void Serialize<T>(T value, IBufferWriter<byte> target);

    /// <param name="source">Valid until this call returns.</param>
    public abstract T Deserialize<T>(in ReadOnlySequence<byte> source);
}
