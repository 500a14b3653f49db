namespace Quorate.Runtime.Recorder.Capture;

/// <summary>Records the random bytes that a member draws.</summary>
internal sealed class RecordingSeed(ISeed seed, Recording recording) : ISeed
{
    public void Fill(Span<byte> bytes)
    {
        seed.Fill(bytes);
        recording.Begin(RecordEvent.Seed)?.VarSized(bytes);
    }
}
