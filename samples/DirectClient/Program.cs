// Issues invoice numbers from a PBFT cluster. A Byzantine member can neither change the counter nor make this program see a wrong value.
//
//   ./quorate dev --nodes 4 --protocol pbft                                       start a local cluster
//   dotnet run --project samples/DirectClient quorate-dev/group.keys invoices.pem     run it several times, also with one member stopped

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Quorate;

if (args is not [var keysFile, var ownKeyFile])
{
    Console.WriteLine("usage: dotnet run --project samples/DirectClient KEYS-FILE OWN-KEY-FILE");
    return 2;
}

using var key = LoadOrCreateKey(ownKeyFile);
await using var client = QuorateDirectClient.Create(
    new QuorateDirectClientOptions
    {
        Servers = Environment.GetEnvironmentVariable("ConnectionStrings__quorate")
            ?? "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183,127.0.0.1:2184",
        KeysFile = keysFile,
        Key = key,
    }
);

try
{
    // Only this key may change the counter. The parent has the same owner, so that no other client can delete and recreate the counter.
    var owned = new ZnodeCreateOptions { Owners = [client.Identity] };
    foreach (string path in new[] { "/invoices", "/invoices/last" })
        if (await client.GetAsync(path) is null)
            await client.CreateAsync(path, "0"u8.ToArray(), owned);

    var last = await client.GetAsync("/invoices/last") ?? throw new InvalidOperationException("The counter was deleted.");
    string next = (long.Parse(last.Data.Span, CultureInfo.InvariantCulture) + 1).ToString(CultureInfo.InvariantCulture);
    await client.SetAsync("/invoices/last", Encoding.UTF8.GetBytes(next), last.Version);
    Console.WriteLine($"issued invoice {next}");
    return 0;
}
catch (QuorateException error)
{
    Console.WriteLine($"failed: {error.Message}");
    return 1;
}

static ECDsa LoadOrCreateKey(string path)
{
    var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    if (File.Exists(path))
    {
        key.ImportFromPem(File.ReadAllText(path));
        return key;
    }
    var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
    if (!OperatingSystem.IsWindows())
        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    using var file = new StreamWriter(path, options);
    file.Write(key.ExportPkcs8PrivateKeyPem());
    return key;
}
