using System.Security.Cryptography;
using System.Text;
using Quorate.Transport.Sockets;
using Quorate.Typed;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>
/// Verifies passwords. Hashing is slow on purpose, so it runs off the event loop, one password at a time, behind a bounded queue. A
/// password that was verified before is answered without queuing, so clients with a wrong password cannot delay those that reconnect.
/// </summary>
/// <param name="post">Runs an action on the member's event loop.</param>
/// <param name="matches">Hashes a password and compares it with a user's secret.</param>
internal sealed class PasswordVerifier(Action<Action> post, Func<string, string, bool> matches)
{
    /// <summary>Several seconds of hashing. Further logins are told to try again.</summary>
    public const int MaxWaiting = 64;

    private const int MaxRejected = 4096;

    private readonly Lock _gate = new();
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly List<PasswordCheck> _waiting = [];

    /// <summary>By user name. Only fingerprints are kept, and they are useless outside this process.</summary>
    private readonly Dictionary<string, string> _accepted = [];
    private readonly HashSet<string> _rejected = [];
    private bool _isRunning;

    public void Verify(PasswordCheck check)
    {
        var result = Recall(check);
        if (result is null && !TryEnqueue(check))
            result = LoginResult.Busy;
        if (result is { } known)
            post(() => check.Completed(known));
    }

    public void Cancel(PasswordCheck check)
    {
        lock (_gate)
            _waiting.Remove(check);
    }

    private bool TryEnqueue(PasswordCheck check)
    {
        lock (_gate)
        {
            if (_waiting.Count == MaxWaiting)
                return false;
            Action run = Run;
            _isRunning = _isRunning || WorkerThreads.Shared.TryRun(() => OutOfMemory.Retry(run)) is not null;
            if (_isRunning)
                _waiting.Add(check);
            return _isRunning;
        }
    }

    private void Run()
    {
        while (Dequeue() is { } check)
        {
            var result = Recall(check) ?? Hash(check);
            post(() => check.Completed(result));
        }
    }

    private PasswordCheck? Dequeue()
    {
        lock (_gate)
        {
            _isRunning = _waiting.Count > 0;
            if (!_isRunning)
                return null;
            var first = _waiting[0];
            _waiting.RemoveAt(0);
            return first;
        }
    }

    private LoginResult? Recall(PasswordCheck check)
    {
        string fingerprint = FingerprintOf(check);
        lock (_gate)
        {
            return _accepted.GetValueOrDefault(check.Name) == fingerprint ? LoginResult.Accepted
                : _rejected.Contains(fingerprint) ? LoginResult.Rejected
                : null;
        }
    }

    /// <summary>An unknown user costs a hash as well, so that the time of a refusal does not reveal which names exist.</summary>
    private LoginResult Hash(PasswordCheck check)
    {
        bool isRight = matches(check.User?.Secret ?? UserLine.Decoy, check.Password) && check.User is not null;
        string fingerprint = FingerprintOf(check);
        lock (_gate)
        {
            if (_rejected.Count == MaxRejected)
                _rejected.Clear();
            if (isRight)
                _accepted[check.Name] = fingerprint;
            else
                _rejected.Add(fingerprint);
        }
        return isRight ? LoginResult.Accepted : LoginResult.Rejected;
    }

    /// <summary>It includes the user's secret, so a result is forgotten when the user is added, changed or removed.</summary>
    private string FingerprintOf(PasswordCheck check)
    {
        var fields = new ByteWriter();
        fields.Text(check.Name);
        fields.Text(check.User?.Secret ?? "");
        fields.Bytes(Encoding.UTF8.GetBytes(check.Password));
        return Convert.ToHexString(HMACSHA256.HashData(_key, fields.Written));
    }
}
