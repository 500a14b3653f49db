using System.Globalization;

namespace Quorate.Wire.Tls;

/// <summary>
/// Holds the current TLS identity, and reloads it when its files change. Handshakes use <see cref="Current"/>. If the new files cannot be
/// used, the previous identity stays in use.
/// </summary>
internal sealed class Certificates
{
    private readonly TlsFiles _files;
    private readonly Action<Severity, string> _log;
    private readonly bool _logsOnlyAuthority;
    private readonly Lock _reading = new();
    private string _read;
    private string _seen;
    private string _reported = "";
    private volatile TlsIdentity _current;

    /// <summary>Loads the files, or throws <see cref="TlsException"/>.</summary>
    /// <param name="logsOnlyAuthority">Whether another instance logs everything about the same certificate.</param>
    public Certificates(TlsFiles files, Action<Severity, string> log, bool logsOnlyAuthority = false)
    {
        _logsOnlyAuthority = logsOnlyAuthority;
        _files = files;
        _log = log;
        _read = _seen = Stamps();
        _current = TlsIdentity.Read(files);
        if (!logsOnlyAuthority && Expired(_current) is { } expiry)
            log(Severity.Warning, $"{files.Certificate}: {expiry}, so members and clients will reject it");
    }

    /// <summary>Wraps an identity that is in no file, and therefore never changes.</summary>
    public Certificates(TlsIdentity identity) =>
        (_files, _log, _read, _seen, _current) = (new TlsFiles(""), static (_, _) => { }, "", "", identity);

    public TlsIdentity Current => _current;

    /// <summary>
    /// Reloads changed files once they have been stable since the previous call, because certificate and key are rarely written at the same
    /// instant. Call it periodically, outside the event loop.
    /// </summary>
    public void CheckForChanges()
    {
        lock (_reading)
        {
            string stamps = Stamps();
            bool isStable = stamps == _seen;
            _seen = stamps;
            if (isStable)
                ReadIfChanged(stamps);
        }
    }

    /// <summary>Reads changed files at once and returns the result. For callers without a timer, before each handshake.</summary>
    public TlsIdentity Refresh()
    {
        lock (_reading)
            ReadIfChanged(Stamps());
        return _current;
    }

    /// <summary>Files that failed are read again each time, because a repaired permission does not change their stamps.</summary>
    private void ReadIfChanged(string stamps)
    {
        if (stamps == _read)
            return;
        try
        {
            var next = TlsIdentity.Read(_files);
            if (Expired(next) is { } expiry)
                throw new TlsException($"{_files.Certificate}: {expiry}");
            _current = next;
            _read = stamps;
            if (_logsOnlyAuthority)
                return;
            _log(
                Severity.Info,
                "the certificates were reloaded"
                    + (
                        next.Certificate is { } own
                            ? string.Create(
                                CultureInfo.InvariantCulture,
                                $": {own.Subject}, valid until {own.NotAfter.ToUniversalTime():yyyy-MM-dd}"
                            )
                            : ""
                    )
            );
        }
        catch (TlsException error)
        {
            if (_reported != stamps && (error.IsAboutAuthority || !_logsOnlyAuthority))
                _log(Severity.Warning, $"a new certificate cannot be used, so the previous one stays in use: {error.Message}");
            _reported = stamps;
        }
    }

    private static string? Expired(TlsIdentity identity) =>
        identity.Certificate is { } own && own.NotAfter < DateTime.Now && !identity.IsPinned(own)
            ? string.Create(CultureInfo.InvariantCulture, $"this certificate expired on {own.NotAfter.ToUniversalTime():yyyy-MM-dd}")
            : null;

    /// <summary>Describes the files' state. It follows symbolic links, which orchestrators replace to rotate certificates.</summary>
    private string Stamps() => string.Join('|', _files.Paths.Select(Stamp));

    private static string Stamp(string path)
    {
        try
        {
            var file = new FileInfo(path);
            var target = file.Exists ? file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file : file;
            return target.Exists
                ? string.Create(CultureInfo.InvariantCulture, $"{target.FullName} {target.Length} {target.LastWriteTimeUtc.Ticks}")
                : "-";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return unreadable.Message; // differs from the last stamp, so the file is read, and that failure is reported
        }
    }
}
