namespace Quorate.Runtime.Recorder.Capture;

/// <summary>The door of chance with a record beside it.</summary>
internal sealed class RecordingSeed(ISeed seed, Recording recording) : ISeed
{
    public void Fill(Span<byte> bytes)
    {
        seed.Fill(bytes);
        recording.Begin(RecordEvent.Seed)?.VarSized(bytes);
    }
}
