using System.Globalization;
using Quorate.Typed;

namespace Quorate.Hosting;

/// <summary>The users of a member, read again when their file changes. If the new file cannot be used, the previous users stay.</summary>
internal sealed class UsersFile : IUsers
{
    /// <summary>The built-in user through which a member carries out the HTTP requests that it has authorized.</summary>
    public const string Member = User.MemberName;

    private readonly string _path;
    private readonly IEventLog _eventLog;
    private readonly Action<Action> _post;
    private readonly PasswordVerifier _verifier;
    private readonly Lock _reloadLock = new();
    private volatile Dictionary<string, User> _users;

    // The file's content at the previous check, and the content that was last applied or reported as unusable.
    private Content _seen;
    private Content _handled;

    /// <param name="post">Runs an action on the member's event loop.</param>
    /// <exception cref="QuorateConfigurationException">The file cannot be read, or one of its lines is invalid.</exception>
    public UsersFile(string path, IEventLog eventLog, Action<Action> post)
    {
        _path = path;
        _eventLog = eventLog;
        _post = post;
        _verifier = new PasswordVerifier(post, UserLine.Matches);
        _seen = _handled = Peek();
        _users = Adopt(Read(path));
    }

    public event Action? Changed;

    /// <summary>Removes the handlers of <see cref="Changed"/> that belong to objects of a type.</summary>
    public void Unsubscribe<T>()
    {
        foreach (var handler in Delegate.EnumerateInvocationList(Changed))
            if (handler.Target is T)
                Changed -= handler;
    }

    public HttpLogin Http { get; } = new();

    /// <summary>The password of <see cref="Member"/> for this run of the process.</summary>
    public string Password => Http.Password;

    public User? Find(string name) => name == Member ? User.Member : _users.GetValueOrDefault(name);

    /// <summary>Finds a user that may sign in over HTTP. It can be called on any thread.</summary>
    public User? FindForSignIn(string name) =>
        name is not (Member or IUsers.Anyone) && Find(name) is { Proof: Proof.Password } user ? user : null;

    public void Verify(PasswordCheck check)
    {
        if (check.Name == Member)
            _post(() => check.Completed(Http.Verify(check.Password)));
        else if (HttpLogin.DelegatorOf(check.Password) is { } password)
            _post(() => check.Completed(VerifyDelegated(check, password)));
        else
            _verifier.Verify(check);
    }

    /// <summary>Verifies a user's own password, in the same queue as the logins of the client port.</summary>
    public async Task<LoginResult> VerifyAsync(string name, User? user, string password, CancellationToken cancellationToken)
    {
        var result = new TaskCompletionSource<LoginResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        var check = new PasswordCheck(name, user, password, result.Complete);
        _verifier.Verify(check);
        try
        {
            return await result.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Cancel(check);
        }
    }

    public void Cancel(PasswordCheck check) => _verifier.Cancel(check);

    /// <summary>
    /// Checks the file for a change; called once per second, off the event loop. A change counts when two checks in a row agree on it, so
    /// that a file which an editor has only half written does not disconnect the users that are missing from it.
    /// </summary>
    public void ReloadIfChanged()
    {
        lock (_reloadLock)
        {
            var before = _seen;
            _seen = Peek();
            if (_seen != before || _seen == _handled)
                return;
            _handled = _seen;
            try
            {
                Apply(Adopt(Parse(_path, _seen.Text ?? throw new QuorateConfigurationException("users: " + _seen.Error))));
            }
            catch (QuorateConfigurationException no)
            {
                _eventLog.Log(
                    LogEvent.Users,
                    Severity.Warning,
                    $"the users file cannot be reloaded, so the previous users remain: {no.Message}"
                );
            }
        }
    }

    /// <exception cref="QuorateConfigurationException">The file cannot be read, or one of its lines is invalid.</exception>
    public static Dictionary<string, UserLine> Read(string path)
    {
        try
        {
            return Parse(path, File.ReadAllText(path));
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            throw new QuorateConfigurationException($"users: {no.Message}", no);
        }
    }

    private static Dictionary<string, UserLine> Parse(string path, string text)
    {
        var users = new Dictionary<string, UserLine>();
        using var lines = new StringReader(text);
        for (int number = 1; lines.ReadLine() is { } line; number++)
        {
            if (UserLine.NameIn(line) is null)
                continue;
            var user = UserLine.Read(line, out string wrong);
            if (user is not null && users.TryAdd(user.Name, user))
                continue;
            throw new QuorateConfigurationException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"users: {path} line {number}: {(user is null ? wrong : user.Name + " appears twice")}"
                )
            );
        }
        return users;
    }

    /// <summary>Checks the member's password first, so that only a member learns whether the user exists.</summary>
    private LoginResult VerifyDelegated(PasswordCheck check, string memberPassword)
    {
        var result = Http.Verify(memberPassword);
        return result == LoginResult.Accepted && check.User is null ? LoginResult.Rejected : result;
    }

    private Dictionary<string, User> Adopt(Dictionary<string, UserLine> lines)
    {
        foreach (string warning in lines.Values.SelectMany(static line => line.Warnings()))
            _eventLog.Log(LogEvent.Users, Severity.Warning, $"users: {_path}: {warning}");
        return lines.ToDictionary(static line => line.Key, static line => line.Value.ToUser());
    }

    private void Apply(Dictionary<string, User> users) =>
        _post(() =>
        {
            _users = users;
            Changed?.Invoke();
            _eventLog.Log(
                LogEvent.Users,
                Severity.Info,
                string.Create(CultureInfo.InvariantCulture, $"the users file was reloaded from {_path}; number of users: {users.Count}")
            );
        });

    /// <summary>Reads the content itself, because times and sizes do not show a swapped symbolic link.</summary>
    private Content Peek()
    {
        try
        {
            var file = new FileInfo(_path);
            if (file.LinkTarget is not null)
                file = (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)!;
            return new(file is { Exists: true, Length: 0 } || IsPipe(file) ? "" : File.ReadAllText(_path), null);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return new(null, no.Message);
        }
    }

    /// <summary>A pipe, as in <c>--users &lt;(command)</c>, can be read only once. A named pipe has the length 0.</summary>
    private static bool IsPipe(FileInfo target) => target.Name.StartsWith("pipe:[", StringComparison.Ordinal);

    private readonly record struct Content(string? Text, string? Error);
}
