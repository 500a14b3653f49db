using System.Text;

namespace Quorate.Growth.Tests.Harness;

/// <summary>A request and its response. The response must report success unless the case expects another code.</summary>
internal sealed class Call(GrowthCluster cluster, string operation, long number)
{
    private byte[]? _body;
    private int _expected;
    private Action<Call>? _then;

    public long Number => number;
    public long Zxid { get; private set; }
    public bool IsAnswered => _body is not null;

    /// <summary>Waits for the response, and gets what follows its code.</summary>
    public byte[] Body
    {
        get
        {
            cluster.Until(() => IsAnswered);
            return _body!;
        }
    }

    public ByteReader Reader => new(Body);

    public Call Expect(int code)
    {
        _expected = code;
        return this;
    }

    public Call Then(Action<Call> action)
    {
        _then = action;
        return this;
    }

    public Call Wait()
    {
        cluster.Until(() => IsAnswered);
        return this;
    }

    public void Complete(int code, long zxid, ReadOnlySpan<byte> body)
    {
        if (code != _expected)
            Assert.Fail($"\"{operation}\" has the code {code} instead of {_expected}: {Printable(body)}");
        _body = body.ToArray();
        Zxid = zxid;
        cluster.OpenCalls--;
        _then?.Invoke(this);
    }

    private static string Printable(ReadOnlySpan<byte> body) =>
        string.Concat(Encoding.UTF8.GetString(body).Where(static c => !char.IsControl(c)).Take(200));
}
