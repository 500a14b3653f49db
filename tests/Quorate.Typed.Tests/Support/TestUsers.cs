using System.Text;
using Quorate.Runtime.Frontends;

namespace Quorate.Typed.Tests.Support;

/// <summary>Keeps users in memory. A user's secret is its password, and the test decides when passwords are verified.</summary>
internal sealed class TestUsers : IUsers
{
    public const string Password = "right";
    private readonly Dictionary<string, User> _users = [];

    public event Action? Changed;

    public List<PasswordCheck> Checks { get; } = [];

    public TestUsers With(string name, Proof proof, params (string Prefix, Right Right)[] given) =>
        With(new User(name, proof, Password, new UserRights(given.Select(g => (Encoding.UTF8.GetBytes(g.Prefix), g.Right)))));

    public TestUsers With(User user)
    {
        _users[user.Name] = user;
        Changed?.Invoke();
        return this;
    }

    public void Remove(string name)
    {
        _users.Remove(name);
        Changed?.Invoke();
    }

    public User? Find(string name) => _users.GetValueOrDefault(name);

    public void Verify(PasswordCheck check) => Checks.Add(check);

    public void Cancel(PasswordCheck check) => Checks.Remove(check);

    public void CompleteChecks()
    {
        var checks = Checks.ToArray();
        Checks.Clear();
        foreach (var check in checks)
            check.Completed(check.User?.Secret == check.Password ? LoginResult.Accepted : LoginResult.Rejected);
    }
}

internal sealed class TestAudit : IAudit
{
    public List<AuditedChange> Lines { get; } = [];

    public void Changed(in AuditedChange change) => Lines.Add(change);
}
