using System.Globalization;

namespace Quorate.Wire.Tls;

/// <summary>
/// The certificate in use, read again when its files change. Whoever shakes hands takes <see cref="Present"/>; a file that cannot be used
/// leaves the one before in its place.
/// </summary>
internal sealed class Certificates
{
    private readonly TlsFiles _files;
    private readonly Action<int, string> _note;
    private readonly Lock _reading = new();
    private string _read, _seen, _reported = "";
    private volatile TlsIdentity _present;

    /// <summary>Throws <see cref="TlsException"/> with one clear line.</summary>
    /// <param name="files">They.</param>
    /// <param name="note">A level (1 information, 2 warning) and a line.</param>
    public Certificates(TlsFiles files, Action<int, string> note)
    {
        (_files, _note) = (files, note);
        _read = _seen = Stamps();
        _present = TlsIdentity.Read(files);
        if (Expired(_present) is { } late) note(2, $"{files.Certificate}: {late}: whoever connects will refuse it");
    }

    public TlsIdentity Present => _present;

    /// <summary>
    /// Now and then, on any thread but the strand. Files are read when they have not changed since the last look: certificate and key are
    /// seldom written in the same moment.
    /// </summary>
    public void Look()
    {
        lock (_reading)
        {
            string stamps = Stamps();
            bool rests = stamps == _seen;
            _seen = stamps;
            if (rests) ReadIfChanged(stamps);
        }
    }

    /// <summary>Reads changed files at once and returns the result. For callers without a timer, before each handshake.</summary>
    public TlsIdentity Refresh()
    {
        lock (_reading) ReadIfChanged(Stamps());
        return _present;
    }

    /// <summary>Files that failed are read again each time, because a repaired permission does not change their stamps.</summary>
    private void ReadIfChanged(string stamps)
    {
        if (stamps == _read) return;
        try
        {
            var next = TlsIdentity.Read(_files);
            if (Expired(next) is { } late) throw new TlsException($"{_files.Certificate}: {late}");
            (_present, _read) = (next, stamps);
            _note(1, "the certificates were read again" + (next.Own is { } own
                ? string.Create(CultureInfo.InvariantCulture, $": {own.Subject}, valid until {own.NotAfter.ToUniversalTime():yyyy-MM-dd}")
                    : ""));
        }
        catch (TlsException no)
        {
            if (_reported != stamps) _note(2, $"a new certificate cannot be used, and the one before stays in use: {no.Message}");
            _reported = stamps;
        }
    }

    private static string? Expired(TlsIdentity identity) => identity.Own is { } own && own.NotAfter < DateTime.Now
        ? string.Create(CultureInfo.InvariantCulture, $"this certificate expired on {own.NotAfter.ToUniversalTime():yyyy-MM-dd}") : null;

    /// <summary>Of the files behind links, too: orchestrators replace a link.</summary>
    private string Stamps() => string.Join('|', _files.Paths.Select(Stamp));

    private static string Stamp(string path)
    {
        try
        {
            var file = new FileInfo(path);
            var target = file.Exists ? file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file : file;
            return target.Exists
                ? string.Create(CultureInfo.InvariantCulture, $"{target.FullName} {target.Length} {target.LastWriteTimeUtc.Ticks}") : "-";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return unreadable.Message; // differs from the last stamp, so the file is read, and that failure is reported
        }
    }
}
