using System.Collections.Concurrent;
using Quorate.Hosting;
using Quorate.Typed;

namespace Quorate.Client.Tests.Tls;

public sealed class UsersFileTests : IDisposable, IEventLog
{
    private readonly string _directory = Directory.CreateTempSubdirectory("quorate-users-").FullName;
    private readonly List<string> _warnings = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        if (level > Severity.Info)
            _warnings.Add(text);
    }

    private string Write(string name, string text)
    {
        string path = Path.Join(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        return path;
    }

    private UsersFile Open(string path) => new(path, this, static action => action());

    private static void ReloadTwice(UsersFile users)
    {
        users.ReloadIfChanged();
        users.ReloadIfChanged();
    }

    [Fact]
    [Trait("Platform", "Linux")]
    public void A_change_behind_symbolic_links_is_read()
    {
        Write("one/users", "ann certificate");
        Write("two/users", "eve certificate");
        string data = Path.Join(_directory, "..data");
        Directory.CreateSymbolicLink(data, "one");
        var users = Open(File.CreateSymbolicLink(Path.Join(_directory, "users"), "..data/users").FullName);

        Write("one/users", "bob certificate");
        ReloadTwice(users);
        Assert.True(users.Find("ann") is null && users.Find("bob") is not null);

        Directory.Delete(data);
        Directory.CreateSymbolicLink(data, "two"); // as Kubernetes updates a mounted Secret
        ReloadTwice(users);
        Assert.True(users.Find("bob") is null && users.Find("eve") is not null);
    }

    [Fact]
    public void A_file_that_is_half_written_broken_or_missing_revokes_nothing()
    {
        string path = Write("users", "ann certificate");
        var users = Open(path);
        users.Changed += () => Assert.Fail("the users were replaced");
        Write("users", "");
        users.ReloadIfChanged();
        Write("users", "ann");
        ReloadTwice(users);
        ReloadTwice(users);
        File.Delete(path);
        ReloadTwice(users);
        Assert.NotNull(users.Find("ann"));
        Assert.Equal(2, _warnings.Count);
    }

    [Theory]
    [InlineData("ann certificate read=orders/*", "matches only names that begin with exactly")]
    [InlineData("ann certificate read=\"orders/\"", "matches only names that begin with exactly")]
    [InlineData("ann certificate read=a;orders/", "matches only names that begin with exactly")]
    [InlineData("Anyone - read=*", "cannot log in")]
    [InlineData("anyone certificate read=*", "applies to clients without a login only if")]
    [InlineData("(http) certificate", "reserved")]
    public void A_line_that_grants_nothing_causes_a_warning(string line, string warning)
    {
        var users = Open(Write("users", line));
        Assert.Contains(warning, Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.Equal(Proof.Password, users.Find(UsersFile.Member)!.Proof);
    }

    [Fact]
    public void A_comment_may_end_a_line()
    {
        var rights = Open(Write("users", "anyone -\tread=a#b,* manage=shop # write=*")).Find("anyone")!.Rights;
        Assert.True(rights.Allows(Right.Manage, "shopping"u8) && !rights.WritesSomething);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Wrong_passwords_do_not_delay_a_known_one_and_their_queue_is_bounded()
    {
        using var started = new SemaphoreSlim(0);
        using var finish = new SemaphoreSlim(0);
        using var results = new BlockingCollection<(string Password, LoginResult Result)>();
        var hashed = new ConcurrentQueue<string>();
        var verifier = new PasswordVerifier(
            static action => action(),
            (secret, password) =>
            {
                hashed.Enqueue(password);
                started.Release();
                finish.Wait();
                return secret == password;
            }
        );
        var ann = new User("ann", Proof.Password, "right", UserRights.None);
        PasswordCheck Verify(string password, User? user)
        {
            var check = new PasswordCheck(user?.Name ?? "unknown", user, password, result => results.Add((password, result)));
            verifier.Verify(check);
            return check;
        }
        (string, LoginResult) Next() => results.TryTake(out var next, TimeSpan.FromSeconds(60)) ? next : throw new TimeoutException();

        Verify("right", ann);
        started.Wait();
        finish.Release();
        Assert.Equal(("right", LoginResult.Accepted), Next());

        Verify("of a stranger", null);
        started.Wait(); // an unknown name costs a hash too, and this one now blocks the queue
        var waiting = Enumerable.Range(0, PasswordVerifier.MaxWaiting).Select(i => Verify($"old {i}", ann)).ToList();
        Verify("one too many", ann);
        Verify("right", ann);
        Assert.Equal([("one too many", LoginResult.Busy), ("right", LoginResult.Accepted)], [Next(), Next()]);

        waiting.ForEach(verifier.Cancel);
        Verify("right", ann with { Secret = "replaced" });
        finish.Release(2);
        Assert.Equal([("of a stranger", LoginResult.Rejected), ("right", LoginResult.Rejected)], [Next(), Next()]);
        Assert.Equal(["right", "of a stranger", "right"], hashed);
    }
}
