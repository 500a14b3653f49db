using Quorate.Hosting;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Recorder.Doors;
using Quorate.ZooKeeper;

namespace Quorate.Shell;

/// <summary>Replays a flight recording, which contains the recorded inputs of a <see cref="QuorateMember"/>.</summary>
public static class MemberReplay
{
    /// <summary>Gets the classes of this assembly that a state image contains.</summary>
    internal static Type[] DeterministicTypes => [typeof(MemberFrontends), typeof(HttpLogin)];

    /// <summary>Replays the recording in a directory.</summary>
    /// <param name="directory">The directory of the recording.</param>
    /// <param name="keyFile">
    /// The path of the key that decrypts the recording, or an empty string to use the path that is stored in the recording.
    /// </param>
    /// <param name="trace">An optional callback that receives one line per event.</param>
    /// <param name="note">An optional callback that receives the level and text of each replayed log message.</param>
    /// <returns>The outcome of the replay.</returns>
    /// <exception cref="RecordException">The recording cannot be opened or restored.</exception>
    public static ReplayOutcome Run(string directory, string keyFile, Action<string>? trace = null, Action<int, string>? note = null)
    {
        string key =
            keyFile.Length > 0
                ? keyFile
                : RecordKeys.LocationOf(directory) ?? throw new RecordException($"{directory} contains no flight record");
        using var record = new RecordReader(directory, RecordKeys.Read(key));
        Func<string, string> digest = _ => Digest(record);
        var clock = new TurnClock();
        var options = new ReplayOptions
        {
            Named =
            [
                ("digest", digest),
                ("audit", new NullAudit()),
                ("clock", clock),
                ("notes", new CallbackEventLog(note)),
                ("process", new ProcessMetrics(_ => ReadProcessMetric(record), isReplay: true)),
                ("credentials", new RecordedCredentials(record)),
                ("kerberos", new RecordedKerberos(record)),
            ],
            DeterministicTypes = DeterministicTypes,
            Clock = now => clock.Now = now,
            Trace = trace,
        };
        Replay replay;
        try
        {
            replay = new Replay(record, options);
        }
        catch (ImageException no)
        {
            throw new RecordException(
                $"{record.File}: cannot restore the checkpoint: {no.Message} "
                    + $"(written by version {record.Version}; this is version {QuorateVersion.Text})",
                no
            );
        }
        return replay.Run();
    }

    private static string Digest(RecordReader record)
    {
        var found = record.Take();
        if (found != RecordEvent.Digest)
            throw new ReplayDifference($"a client presents an identity, but the flight record has {found}");
        return record.Text();
    }

    private static long ReadProcessMetric(RecordReader record)
    {
        var found = record.Take();
        if (found != RecordEvent.Figure)
            throw new ReplayDifference($"a process metric is requested, but the flight record has {found}");
        return record.Int64();
    }

    /// <summary>Returns the results that <see cref="MemberCredentials"/> recorded.</summary>
    private sealed class RecordedCredentials(RecordReader record) : ICredentials
    {
        public string SubjectOf(Connection connection) => Digest(record);

        public string NewNonce() => Digest(record);

        public bool IsKerberos(ReadOnlySpan<byte> token) => Digest(record).Length > 0;

        public SaslResult Verify(string nonce, ReadOnlySpan<byte> response) => new(Digest(record), Digest(record));
    }

    /// <summary>Returns the results that <see cref="KerberosAcceptor"/> recorded.</summary>
    private sealed class RecordedKerberos(RecordReader record) : IKerberos
    {
        public void Begin(long exchange, ReadOnlySpan<byte> token) { }

        public KerberosStep? Take(long exchange) =>
            ReadProcessMetric(record) == 0 ? null : new(Digest(record), Digest(record), Digest(record));

        public void End(long exchange) { }
    }

    /// <summary>Discards audit events, which the original run has already written.</summary>
    private sealed class NullAudit : IAudit
    {
        public void Changed(in AuditedChange change) { }
    }

    private sealed class CallbackEventLog(Action<int, string>? note) : IEventLog
    {
        public void Log(LogEvent kind, Severity level, string text) => note?.Invoke((int)level, text);
    }
}
