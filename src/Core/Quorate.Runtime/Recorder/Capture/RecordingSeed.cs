namespace Quorate.Runtime.Recorder.Capture;

/// <summary>Records the random bytes that a member draws.</summary>
internal sealed class RecordingSeed(IRandomSource source, Recording recording) : IRandomSource
{
    public void Fill(Span<byte> bytes)
    {
        source.Fill(bytes);
        recording.Begin(RecordEvent.Seed)?.VarSized(bytes);
    }
}
